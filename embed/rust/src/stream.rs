//! The events of a handle as a stream for tokio.

use std::future::poll_fn;
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_core::Stream;
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

use crate::{Code, Error, Event, Follower, Replicas, Result};

type Take<'a> = Box<dyn Fn() -> Result<Option<Event>> + Send + Sync + 'a>;

/// Ends once its handle is closed and the last event is taken, or after an error. It takes one event at a time from the
/// library, so none is lost when the stream or a future of it is dropped.
///
/// It borrows its handle. For a task of its own, move an `Arc` of the handle into the task, and call `events` there.
/// ```no_run
/// # async fn run(replicas: slipstream::Replicas) -> slipstream::Result<()> {
/// let mut events = replicas.events()?;
/// println!("{:?}", events.next().await);
/// # Ok(()) }
/// ```
/// ```compile_fail,E0505
/// # async fn run(replicas: slipstream::Replicas) -> slipstream::Result<()> {
/// let mut events = replicas.events()?;
/// drop(replicas);
/// println!("{:?}", events.next().await);
/// # Ok(()) }
/// ```
pub struct Events<'a> {
    take: Take<'a>,
    descriptor: AsyncFd<OwnedFd>, // a duplicate, because tokio registers a descriptor only once
    has_ended: bool,
}

fn system_error(error: io::Error) -> Error {
    Error { code: Code::Failed, kafka_error: -1, message: format!("cannot wait for events: {error}") }
}

impl<'a> Events<'a> {
    fn new(handle: &impl AsFd, take: Take<'a>) -> Result<Self> {
        let duplicate = handle.as_fd().try_clone_to_owned().map_err(system_error)?;
        #[allow(deprecated)] // it is sound for an OwnedFd, and tokio before 1.53 has no other
        let descriptor = AsyncFd::with_interest(duplicate, Interest::READABLE).map_err(system_error)?;
        Ok(Self { take, descriptor, has_ended: false })
    }

    /// As `StreamExt::next`. It is safe to cancel.
    pub async fn next(&mut self) -> Option<Result<Event>> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await
    }

    fn poll_event(&self, context: &mut Context<'_>) -> Poll<Result<Event>> {
        loop {
            let mut readiness = ready!(self.descriptor.poll_read_ready(context)).map_err(system_error)?;
            match (self.take)()? {
                Some(event) => return Poll::Ready(Ok(event)),
                None => readiness.clear_ready(),
            }
        }
    }
}

impl Stream for Events<'_> {
    type Item = Result<Event>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if self.has_ended {
            return Poll::Ready(None);
        }
        let next = ready!(self.poll_event(context));
        self.has_ended = next.is_err();
        Poll::Ready(Some(next).filter(|next| !matches!(next, Err(error) if error.code == Code::Closed)))
    }
}

impl Replicas {
    /// Panics outside a tokio runtime with I/O.
    pub fn events(&self) -> Result<Events<'_>> {
        Events::new(self, Box::new(|| self.poll(Some(Duration::ZERO))))
    }
}

impl Follower {
    /// Panics outside a tokio runtime with I/O.
    pub fn events(&self) -> Result<Events<'_>> {
        Events::new(self, Box::new(|| self.poll(Some(Duration::ZERO))))
    }
}
