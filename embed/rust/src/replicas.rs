//! The replicas of one broker, and what its controller tells them.

use std::os::fd::{AsFd, BorrowedFd, RawFd};
use std::path::PathBuf;
use std::ptr;
use std::time::Duration;

use crate::ffi::{self, Owned, c_text};
use crate::{Counters, Error, Event, Partition, Replica, Result, State, Stored, TopicId, sys};

#[derive(Clone, Default)]
pub struct ReplicasOptions {
    pub broker_id: i32,
    pub cluster_id: String,
    pub log_dirs: Vec<PathBuf>,
    /// "HOST:PORT" where followers fetch; port 0: any free one. Beyond loopback it needs `security.protocol`.
    pub listen: String,
    /// The text of a properties file: "security.protocol=SSL\n...".
    pub properties: String,
    /// 0 means 1.
    pub leader_threads: i32,
    /// You answer each [`TransactionCheck`](crate::TransactionCheck). Otherwise transactions are refused.
    pub with_transactions: bool,
    /// You want [`EventKind::Readable`](crate::EventKind::Readable).
    pub with_readable: bool,
}

impl ReplicasOptions {
    /// The pointers in the options are valid during the call of `take`.
    fn with_c(&self, take: impl FnOnce(&sys::slipstream_replicas_options) -> Result<()>) -> Result<()> {
        let (cluster_id, log_dirs) = (c_text(&*self.cluster_id, "cluster_id")?, ffi::c_paths(&self.log_dirs)?);
        let (listen, properties) = (c_text(&*self.listen, "listen")?, c_text(&*self.properties, "properties")?);
        take(&sys::slipstream_replicas_options {
            flags: ffi::flag_if(self.with_transactions, sys::SLIPSTREAM_WITH_TRANSACTIONS)
                | ffi::flag_if(self.with_readable, sys::SLIPSTREAM_WITH_READABLE),
            broker_id: self.broker_id,
            leader_threads: self.leader_threads,
            cluster_id: cluster_id.as_ptr(),
            log_dirs: log_dirs.as_ptr(),
            listen: listen.as_ptr(),
            properties: properties.as_ptr(),
            ..Default::default()
        })
    }
}

/// Leads and follows the partitions of one broker. Keep taking its events: the ISR and transactions wait for you.
/// Dropping it closes it, and ignores the result.
#[derive(Debug)]
pub struct Replicas {
    pub(crate) handle: *mut sys::slipstream_replicas,
    descriptor: RawFd,
    address: String,
}

// SAFETY: several threads may call the library with the same handle, and only `drop` frees it.
unsafe impl Send for Replicas {}
// SAFETY: as above.
unsafe impl Sync for Replicas {}

impl Replicas {
    /// Opens the log dirs and listens. Leads and follows nothing before [`apply`](Self::apply).
    pub fn open(options: &ReplicasOptions) -> Result<Self> {
        Self::open_with(options, |options, handle| call!(slipstream_replicas_open(options, handle)))
    }

    /// `open` must be a `call!` that returns a new handle through its second argument.
    pub(crate) fn open_with(
        options: &ReplicasOptions,
        open: impl FnOnce(&sys::slipstream_replicas_options, &mut *mut sys::slipstream_replicas) -> Result<()>,
    ) -> Result<Self> {
        ffi::require_this_release();
        let mut handle = ptr::null_mut();
        options.with_c(|options| open(options, &mut handle))?;
        Self::of_handle(handle)
    }

    pub(crate) fn of_handle(handle: *mut sys::slipstream_replicas) -> Result<Self> {
        let mut replicas = Self { handle, descriptor: -1, address: String::new() };
        let mut address = ptr::null();
        call!(slipstream_replicas_descriptor(replicas.handle, &mut replicas.descriptor))?;
        call!(slipstream_replicas_address(replicas.handle, &mut address))?;
        // SAFETY: the text lives as long as the handle.
        replicas.address = unsafe { ffi::text(address) }.into_owned();
        Ok(replicas)
    }

    /// Gives log dirs that a [`Follower`](crate::Follower) has filled to the broker of `options`, before `open`.
    pub fn adopt_copy(options: &ReplicasOptions, source_cluster_id: &str) -> Result<()> {
        let source = c_text(source_cluster_id, "source_cluster_id")?;
        options.with_c(|options| call!(slipstream_replicas_adopt_copy(options, source.as_ptr())))
    }

    /// Closes the logs. Each request that waits gets its event, and later calls fail with `Code::Closed`.
    pub fn close(&self) -> Result<()> {
        call!(slipstream_replicas_close(self.handle))
    }

    /// Takes the next event, or returns `None` after the timeout. Fails with `Code::Closed` after the last one.
    pub fn poll(&self, timeout: Option<Duration>) -> Result<Option<Event>> {
        let (timeout, mut count) = (timeout.map_or(-1, ffi::millis), 0);
        Ok(Owned::optional(|event| call!(slipstream_replicas_poll(self.handle, event, 1, timeout, &mut count)))?
            .map(Event))
    }

    /// Returns the handle, for the functions of [`sys`]. Do not free it.
    pub fn as_raw(&self) -> *mut sys::slipstream_replicas {
        self.handle
    }

    /// Returns what other brokers pass to [`set_broker`](Self::set_broker). Its host is the property
    /// `advertised.host.name`, or else the host of `listen`.
    pub fn address(&self) -> &str {
        &self.address
    }

    pub fn set_broker(&self, broker_id: i32, address: &str) -> Result<()> {
        let address = c_text(address, "address")?;
        call!(slipstream_replicas_set_broker(self.handle, broker_id, address.as_ptr()))
    }

    /// Returns the broker epoch with which the last process closed these log dirs. `None`: records may be lost.
    pub fn clean_stop_epoch(&self) -> Result<Option<i64>> {
        let mut epoch = -1;
        call!(slipstream_replicas_clean_stop_epoch(self.handle, &mut epoch)).map(|()| ffi::known(epoch))
    }

    /// Sets the broker epoch of this process, before its first state.
    pub fn set_own_epoch(&self, epoch: i64) -> Result<()> {
        call!(slipstream_replicas_set_own_epoch(self.handle, epoch))
    }

    /// Sets that of another broker; never lowers it.
    pub fn set_broker_epoch(&self, broker_id: i32, epoch: i64) -> Result<()> {
        call!(slipstream_replicas_set_broker_epoch(self.handle, broker_id, epoch))
    }

    /// Becomes the leader or a follower of the partition. This is `become` in C, a word that Rust reserves.
    pub fn apply(&self, state: &State) -> Result<()> {
        let state = state.to_c()?;
        call!(slipstream_replicas_become(self.handle, &state, 1, ptr::null_mut()))
    }

    /// Returns a result for each state. One that fails does not stop the others.
    pub fn apply_all(&self, states: &[State]) -> Result<Vec<Result<()>>> {
        let states = State::all_to_c(states)?;
        let mut results = vec![sys::slipstream_error::default(); states.len()];
        // Its own result repeats the first failure in `results`.
        let _ = call!(slipstream_replicas_become(self.handle, states.as_ptr(), states.len(), results.as_mut_ptr()));
        // SAFETY: the library ends each message with NUL.
        Ok(unsafe { results_from_c(&results) })
    }

    /// Chooses the partitions that [`EventKind::Readable`](crate::EventKind::Readable) names. Before the first call it
    /// names all; from then on only those that were added, and not removed by a later call. Read an added partition
    /// once after the call: it may have had news before. Waits for no thread.
    pub fn choose_readable(&self, added: &[Partition], removed: &[Partition]) -> Result<()> {
        let to_c = |partitions: &[Partition]| partitions.iter().map(|partition| partition.0).collect::<Vec<_>>();
        let (added, removed) = (to_c(added), to_c(removed));
        let (added_count, removed_count) = (added.len(), removed.len());
        call!(slipstream_replicas_choose_readable(
            self.handle,
            added.as_ptr(),
            added_count,
            removed.as_ptr(),
            removed_count
        ))
    }

    /// Neither leads nor follows the partition any more, but keeps its log.
    pub fn stop(&self, partition: &Partition) -> Result<()> {
        call!(slipstream_replicas_stop(self.handle, &partition.0))
    }

    /// Stops, and deletes the log, whatever its topic id and epochs are.
    pub fn delete(&self, partition: &Partition) -> Result<()> {
        call!(slipstream_replicas_delete(self.handle, &partition.0))
    }

    /// Deletes the replica as of `state`: the first without this broker, or the last of a deleted topic. The call may
    /// come late or twice.
    pub fn remove(&self, state: &State) -> Result<()> {
        let state = state.to_c()?;
        call!(slipstream_replicas_remove(self.handle, &state))
    }

    /// Replaces a topic's own settings, such as "retention.ms=3600000\n". They are not stored: set them before its states.
    /// Prefer [`configure_topic`](Self::configure_topic), which tells a topic from an earlier one with its name.
    pub fn configure(&self, topic: &str, properties: &str) -> Result<()> {
        let (topic, properties) = (c_text(topic, "topic")?, c_text(properties, "properties")?);
        call!(slipstream_replicas_configure(self.handle, topic.as_ptr(), properties.as_ptr()))
    }

    /// Replaces the settings only for the topic with this id. A later topic with its name does not get them.
    pub fn configure_topic(&self, topic: &str, topic_id: TopicId, properties: &str) -> Result<()> {
        let (topic, properties) = (c_text(topic, "topic")?, c_text(properties, "properties")?);
        call!(slipstream_replicas_configure_topic(self.handle, topic.as_ptr(), topic_id.as_ptr(), properties.as_ptr()))
    }

    /// Replaces the replication quotas, in bytes per second.
    pub fn set_quotas(&self, leader: Option<i64>, follower: Option<i64>) -> Result<()> {
        call!(slipstream_replicas_set_quotas(self.handle, leader.unwrap_or(-1), follower.unwrap_or(-1)))
    }

    /// Returns all replicas that a state has named.
    pub fn list(&self) -> Result<Vec<Replica>> {
        let list = Owned::new(|list| call!(slipstream_replicas_list(self.handle, list)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe { Replica::all_from_c(&list) })
    }

    /// Returns what the log dirs hold, also what no state has named.
    pub fn stored(&self) -> Result<Vec<Stored>> {
        let list = Owned::new(|list| call!(slipstream_replicas_stored(self.handle, list)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe { Stored::all_from_c(&list) })
    }

    /// Returns the replicas that cannot write, for [`cannot_write`](crate::controller::cannot_write). It never blocks,
    /// so call it for each heartbeat.
    pub fn unwritable(&self) -> Result<Vec<Partition>> {
        let list = Owned::new(|list| call!(slipstream_replicas_unwritable(self.handle, list)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe { ffi::convert_all(list.items, list.count, |partition| Partition(*partition)) })
    }

    pub fn counters(&self) -> Result<Counters> {
        let mut counters = Counters::default();
        call!(slipstream_replicas_counters(self.handle, &mut counters)).map(|()| counters)
    }
}

/// # Safety
/// Each message ends with NUL.
pub(crate) unsafe fn results_from_c(results: &[sys::slipstream_error]) -> Vec<Result<()>> {
    // SAFETY: see above.
    results
        .iter()
        .map(|result| unsafe { Error::check(result.code, result.kafka_error, result.message.as_ptr()) })
        .collect()
}

/// For an event loop: it is readable while events wait, and after closing. Do not read it.
impl AsFd for Replicas {
    fn as_fd(&self) -> BorrowedFd<'_> {
        // SAFETY: it is open until the handle is freed.
        unsafe { BorrowedFd::borrow_raw(self.descriptor) }
    }
}

impl Drop for Replicas {
    fn drop(&mut self) {
        // SAFETY: no other call runs, and none follows.
        unsafe { sys::slipstream_replicas_free(self.handle) }
    }
}
