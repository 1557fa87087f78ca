//! Copies topics of a Kafka cluster. `<slipstream/follower.h>` explains the fields.

use std::os::fd::{AsFd, BorrowedFd, RawFd};
use std::path::PathBuf;
use std::ptr;
use std::time::Duration;

use crate::ffi::{self, Owned, c_text};
use crate::{Batches, Event, Partition, Result, TopicId, sys};

/// Where the records go.
#[derive(Clone, Debug)]
pub enum Storage {
    LogDirs(Vec<PathBuf>),
    /// They come as [`Delivery`](crate::Delivery) events, for storage of your own.
    Deliveries {
        /// The last stored position of each partition.
        positions: Vec<String>,
        /// Also deliver aborted records, markers and open transactions.
        read_uncommitted: bool,
        /// No fetch begins while events that are not dropped hold this much; 0: 64 MiB.
        buffer_bytes: u64,
    },
}

impl Default for Storage {
    fn default() -> Self {
        Self::Deliveries { positions: Vec::new(), read_uncommitted: false, buffer_bytes: 0 }
    }
}

#[derive(Clone, Default)]
pub struct FollowerOptions {
    /// "HOST:PORT,HOST:PORT".
    pub bootstrap_servers: String,
    /// Regular expressions for whole topic names: "orders,logs-.*".
    pub topics: String,
    /// Of their topics only these are copied.
    pub partitions: Vec<Partition>,
    pub storage: Storage,
    /// The text of a properties file for `slipstream follow`: "throttle=50MB/s\n".
    pub properties: String,
    /// Like `topics`: their partitions lose [`Progress::keys_in_doubt`].
    pub accept_keys: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CopyState {
    Fetching,
    Throttled,
    Delayed,
    AwaitingLeader,
    Offline,
    Failing,
    StoppedByGap,
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Progress {
    pub partition: Partition,
    pub state: CopyState,
    pub leader: Option<i32>,
    /// The copy may have missed tombstones, and keep deleted keys.
    pub keys_in_doubt: bool,
    pub log_start: i64,
    pub log_end: i64,
    pub high_watermark: Option<i64>,
    pub lag: Option<i64>,
    /// What holds it up, such as "permission"; or empty.
    pub trouble: String,
}

impl Progress {
    /// # Safety
    /// `list` comes from the library.
    pub(crate) unsafe fn all_from_c(list: &sys::slipstream_progress_list) -> Vec<Self> {
        // SAFETY: see above.
        unsafe { ffi::convert_all(list.items, list.count, Self::from_c) }
    }

    unsafe fn from_c(progress: &sys::slipstream_progress) -> Self {
        Self {
            partition: Partition(progress.partition),
            state: match progress.state {
                sys::SLIPSTREAM_FETCHING => CopyState::Fetching,
                sys::SLIPSTREAM_THROTTLED => CopyState::Throttled,
                sys::SLIPSTREAM_DELAYED => CopyState::Delayed,
                sys::SLIPSTREAM_AWAITING_LEADER => CopyState::AwaitingLeader,
                sys::SLIPSTREAM_OFFLINE => CopyState::Offline,
                sys::SLIPSTREAM_STOPPED_BY_GAP => CopyState::StoppedByGap,
                _ => CopyState::Failing,
            },
            leader: ffi::known(progress.leader),
            keys_in_doubt: progress.keys_in_doubt != 0,
            log_start: progress.log_start,
            log_end: progress.log_end,
            high_watermark: ffi::known(progress.high_watermark),
            lag: ffi::known(progress.lag),
            // SAFETY: it is a static text.
            trouble: unsafe { ffi::text(progress.trouble) }.into_owned(),
        }
    }
}

/// What the source knows about the copied topics besides their records.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Source {
    pub cluster_id: String,
    pub topics: Vec<SourceTopic>,
    pub offsets: Vec<GroupOffset>,
}

impl Source {
    /// # Safety
    /// `source` comes from the library.
    pub(crate) unsafe fn from_c(source: &sys::slipstream_source) -> Self {
        // SAFETY: see above.
        unsafe {
            Self {
                cluster_id: ffi::text(source.cluster_id).into(),
                topics: ffi::convert_all(source.topics, source.topic_count, SourceTopic::from_c),
                offsets: ffi::convert_all(source.offsets, source.offset_count, GroupOffset::from_c),
            }
        }
    }
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SourceTopic {
    pub name: String,
    /// `None`: the source is older than Kafka 2.8.
    pub id: Option<TopicId>,
    pub partitions: i32,
    /// Its settings, for [`Replicas::configure`](crate::Replicas::configure).
    pub properties: String,
}

impl SourceTopic {
    unsafe fn from_c(topic: &sys::slipstream_source_topic) -> Self {
        // SAFETY: both live as long as the description.
        let (name, properties) = unsafe { (ffi::text(topic.name).into(), ffi::text(topic.properties).into()) };
        Self {
            name,
            id: Some(topic.topic_id).filter(|id| *id != TopicId::default()),
            partitions: topic.partitions,
            properties,
        }
    }
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct GroupOffset {
    pub group: String,
    pub partition: Partition,
    /// At most the end of the copy.
    pub offset: i64,
    pub metadata: Vec<u8>,
}

impl GroupOffset {
    unsafe fn from_c(committed: &sys::slipstream_group_offset) -> Self {
        // SAFETY: both live as long as the description.
        let (group, metadata) = unsafe {
            (ffi::text(committed.group), ffi::slice(committed.metadata.cast(), committed.metadata_length as usize))
        };
        Self {
            group: group.into(),
            partition: Partition(committed.partition),
            offset: committed.offset,
            metadata: metadata.to_vec(),
        }
    }
}

/// Copies topics into log dirs, or delivers their batches as events. Dropping it closes it, and ignores the result.
#[derive(Debug)]
pub struct Follower {
    pub(crate) handle: *mut sys::slipstream_follower,
    descriptor: RawFd,
}

// SAFETY: several threads may call the library with the same handle, and only `drop` frees it.
unsafe impl Send for Follower {}
// SAFETY: as above.
unsafe impl Sync for Follower {}

impl Follower {
    /// Returns once it has found the cluster.
    pub fn start(options: &FollowerOptions) -> Result<Self> {
        ffi::require_this_release();
        let (flags, log_dirs, positions, buffer_bytes) = match &options.storage {
            Storage::LogDirs(paths) => (0, &paths[..], String::new(), 0),
            Storage::Deliveries { positions, read_uncommitted, buffer_bytes } => {
                let flags = sys::SLIPSTREAM_DELIVER | ffi::flag_if(*read_uncommitted, sys::SLIPSTREAM_READ_UNCOMMITTED);
                (flags, &[][..], positions.join("\n"), *buffer_bytes)
            }
        };
        let bootstrap_servers = c_text(&*options.bootstrap_servers, "bootstrap_servers")?;
        let topics = c_text(&*options.topics, "topics")?;
        let partitions: Vec<String> = options.partitions.iter().map(Partition::to_string).collect();
        let partitions = c_text(partitions.join(","), "partitions")?;
        let (log_dirs, positions) = (ffi::c_paths(log_dirs)?, c_text(positions, "positions")?);
        let properties = c_text(&*options.properties, "properties")?;
        let accept_keys = c_text(&*options.accept_keys, "accept_keys")?;
        let options = sys::slipstream_follower_options {
            flags,
            bootstrap_servers: bootstrap_servers.as_ptr(),
            topics: topics.as_ptr(),
            partitions: partitions.as_ptr(),
            log_dirs: log_dirs.as_ptr(),
            properties: properties.as_ptr(),
            accept_keys: accept_keys.as_ptr(),
            positions: positions.as_ptr(),
            buffer_bytes,
            ..Default::default()
        };
        let mut follower = Self { handle: ptr::null_mut(), descriptor: -1 };
        call!(slipstream_follower_start(&options, &mut follower.handle))?;
        call!(slipstream_follower_descriptor(follower.handle, &mut follower.descriptor))?;
        Ok(follower)
    }

    /// Ends copying, but does not wait for that: a notice `About::End` follows.
    pub fn stop(&self) -> Result<()> {
        call!(slipstream_follower_stop(self.handle))
    }

    /// Stops, and closes the logs. Fails if a partition could not be copied. Later calls fail with `Code::Closed`.
    pub fn close(&self) -> Result<()> {
        call!(slipstream_follower_close(self.handle))
    }

    /// Takes the next event, or returns `None` after the timeout. Fails with `Code::Closed` after the last one.
    pub fn poll(&self, timeout: Option<Duration>) -> Result<Option<Event>> {
        let (timeout, mut count) = (timeout.map_or(-1, ffi::millis), 0);
        Ok(Owned::optional(|event| call!(slipstream_follower_poll(self.handle, event, 1, timeout, &mut count)))?
            .map(Event))
    }

    /// Returns the handle, for the functions of [`sys`]. Do not free it.
    pub fn as_raw(&self) -> *mut sys::slipstream_follower {
        self.handle
    }

    /// Waits until all that the leaders had at the start is in the log dirs, or in events. Deliveries stop at
    /// `buffer_bytes`, so a thread that also takes the events needs the `begin_` form.
    pub fn wait_until_caught_up(&self, timeout: Option<Duration>) -> Result<()> {
        call!(slipstream_follower_wait_until_caught_up(self.handle, timeout.map_or(-1, ffi::millis)))
    }

    /// Reads the log dirs from the batch that holds `offset` up to the last stable offset: at most `bytes_max`, but at
    /// least one batch if there is one.
    pub fn read(&self, partition: &Partition, offset: i64, bytes_max: usize) -> Result<Batches> {
        Owned::new(|read| call!(slipstream_follower_read(self.handle, &partition.0, offset, bytes_max, read)))
            .map(Batches)
    }

    pub fn progress(&self) -> Result<Vec<Progress>> {
        let list = Owned::new(|list| call!(slipstream_follower_progress(self.handle, list)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe { Progress::all_from_c(&list) })
    }

    /// Asks the source for the settings of the copied topics and the offsets of their groups. Call it before `stop`.
    pub fn describe_source(&self) -> Result<Source> {
        let source = Owned::new(|source| call!(slipstream_follower_describe_source(self.handle, source)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe { Source::from_c(&source) })
    }
}

/// For an event loop: it is readable while events wait, and after closing. Do not read it.
impl AsFd for Follower {
    fn as_fd(&self) -> BorrowedFd<'_> {
        // SAFETY: it is open until the handle is freed.
        unsafe { BorrowedFd::borrow_raw(self.descriptor) }
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        // SAFETY: no other call runs, and none follows.
        unsafe { sys::slipstream_follower_free(self.handle) }
    }
}
