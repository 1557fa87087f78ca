//! Turns the events of a node into futures. They need no particular runtime.

use std::collections::HashMap;
use std::pin::Pin;
use std::ptr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};

use crate::ffi::Owned;
use crate::{Error, Event, EventKind, Notice, Result, sys};

pub(crate) type Ended = Owned<sys::slipstream_event>;

#[derive(Default)]
struct Slot {
    event: Option<Ended>,
    waker: Option<Waker>,
}

/// The calls that are under way, by tag.
#[derive(Default)]
pub(crate) struct Calls {
    last_tag: AtomicU64,
    slots: Mutex<HashMap<u64, Slot>>,
}

impl Calls {
    fn slots(&self) -> MutexGuard<'_, HashMap<u64, Slot>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Begins a call at once. `start` must be a `call!` after which an event with the tag follows.
    pub(crate) fn begin(&self, start: impl FnOnce(u64) -> Result<()>) -> Call<'_> {
        let tag = self.last_tag.fetch_add(1, Ordering::Relaxed) + 1;
        self.slots().insert(tag, Slot::default());
        Call { calls: self, tag, refusal: start(tag).err() }
    }

    /// Passes events on until the node is closed.
    pub(crate) fn serve(&self, node: *mut sys::slipstream_node, on_notice: Option<&(dyn Fn(&Notice) + Send + Sync)>) {
        let (mut events, mut count) = ([ptr::null_mut(); 256], 0);
        while call!(slipstream_node_poll(node, events.as_mut_ptr(), events.len(), -1, &mut count)).is_ok() {
            for &polled in &events[..count] {
                // SAFETY: poll has given it away.
                let event = unsafe { Owned::from_raw(polled) };
                if event.kind != sys::SLIPSTREAM_EVENT_NOTICE {
                    self.end(event);
                } else if let (EventKind::Notice(notice), Some(on_notice)) = (Event(event).kind(), on_notice) {
                    on_notice(&notice);
                }
            }
        }
    }

    fn end(&self, event: Ended) {
        let waker = self.slots().get_mut(&event.tag).and_then(|slot| {
            slot.event = Some(event);
            slot.waker.take()
        });
        if let Some(waker) = waker {
            waker.wake();
        }
    }
}

/// Gives the event of a call that has succeeded. Dropping it does not stop the call.
pub(crate) struct Call<'a> {
    calls: &'a Calls,
    tag: u64,
    refusal: Option<Error>,
}

impl Future for Call<'_> {
    type Output = Result<Ended>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        if let Some(refusal) = self.refusal.take() {
            return Poll::Ready(Err(refusal));
        }
        let mut slots = self.calls.slots();
        let slot = slots.entry(self.tag).or_default();
        let Some(event) = slot.event.take() else {
            slot.waker = Some(context.waker().clone());
            return Poll::Pending;
        };
        // SAFETY: the message of an event is never NULL.
        Poll::Ready(unsafe { Error::check(event.code, event.kafka_error, event.message) }.map(|()| event))
    }
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        self.calls.slots().remove(&self.tag);
    }
}
