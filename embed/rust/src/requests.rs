//! What a broker passes on from its clients' requests. `<slipstream/replicas/requests.h>` explains the fields.
//!
//! A request with a `leader_epoch` or a `topic_id` fails if the broker has another one.

use std::ffi::CString;
use std::ptr::{self, NonNull};
use std::time::Duration;

use crate::ffi::{self, Owned, flag_if};
use crate::{Error, Partition, Record, Replicas, Result, TopicId, sys};

/// Its `offset` is -1 if there is no such record.
pub type ListedOffset = sys::slipstream_listed_offset;
pub type Producer = sys::slipstream_producer;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Acks {
    /// All in-sync replicas have the batch. By default these are at least two, and it is on their disks.
    #[default]
    All,
    /// It is in this log. An election may lose it.
    Leader,
}

/// Produce.
#[derive(Clone, Copy, Debug)]
pub struct AppendRequest<'a> {
    pub partition: Partition,
    pub topic_id: Option<TopicId>,
    pub leader_epoch: Option<i32>,
    pub acks: Acks,
    /// Wait for an fsync of the leader's log, whatever `flush.messages` says.
    pub flush: bool,
    pub timeout: Duration,
    /// For a batch of a transaction.
    pub transactional_id: Option<&'a str>,
    /// Of the client's request.
    pub version: i16,
}

impl AppendRequest<'_> {
    /// With `Acks::All`, and a timeout of 30 seconds.
    pub fn new(partition: Partition) -> Self {
        Self {
            partition,
            topic_id: None,
            leader_epoch: None,
            acks: Acks::All,
            flush: false,
            timeout: Duration::from_secs(30),
            transactional_id: None,
            version: 11,
        }
    }

    // In C a 0 asks for the default. A client's 0 must not, so here and in reads it becomes 1.
    fn to_c(self, flags: u32, tag: u64) -> sys::slipstream_append_request {
        sys::slipstream_append_request {
            flags: flags
                | sys::SLIPSTREAM_CHECK_LEADER_EPOCH
                | flag_if(self.acks == Acks::Leader, sys::SLIPSTREAM_ACKS_LEADER)
                | flag_if(self.flush, sys::SLIPSTREAM_FLUSH),
            tag,
            partition: self.partition.0,
            topic_id: self.topic_id.unwrap_or_default(),
            leader_epoch: self.leader_epoch.unwrap_or(-1),
            timeout_ms: ffi::millis(self.timeout).max(1),
            version: self.version.max(1).into(),
            ..Default::default()
        }
    }

    fn c_transactional_id(&self) -> Result<Option<CString>> {
        self.transactional_id.map(|id| ffi::c_text(id, "transactional_id")).transpose()
    }
}

/// Fetch, on the leader or on a follower.
#[derive(Clone, Copy, Debug)]
pub struct ReadRequest {
    pub partition: Partition,
    pub topic_id: Option<TopicId>,
    pub leader_epoch: Option<i32>,
    pub offset: i64,
    pub bytes_min: u32,
    /// The first batch may exceed it.
    pub bytes_max: u32,
    /// For `bytes_min`.
    pub wait: Duration,
    /// False: also aborted records, and those of open transactions.
    pub read_committed: bool,
    pub last_fetched_epoch: Option<i32>,
    pub leader_only: bool,
    pub as_region: bool,
}

impl ReadRequest {
    /// Reads the committed records that are there now, up to 1 MiB.
    pub fn new(partition: Partition, offset: i64) -> Self {
        Self {
            partition,
            topic_id: None,
            leader_epoch: None,
            offset,
            bytes_min: 1,
            bytes_max: 1 << 20,
            wait: Duration::ZERO,
            read_committed: true,
            last_fetched_epoch: None,
            leader_only: false,
            as_region: false,
        }
    }

    fn to_c(self, tag: u64) -> sys::slipstream_read_request {
        sys::slipstream_read_request {
            flags: sys::SLIPSTREAM_CHECK_LEADER_EPOCH
                | sys::SLIPSTREAM_CHECK_LAST_EPOCH
                | flag_if(!self.read_committed, sys::SLIPSTREAM_READ_UNCOMMITTED)
                | flag_if(self.leader_only, sys::SLIPSTREAM_LEADER_ONLY)
                | flag_if(self.as_region, sys::SLIPSTREAM_AS_REGION),
            tag,
            partition: self.partition.0,
            topic_id: self.topic_id.unwrap_or_default(),
            leader_epoch: self.leader_epoch.unwrap_or(-1),
            last_fetched_epoch: self.last_fetched_epoch.unwrap_or(-1),
            offset: self.offset,
            bytes_min: self.bytes_min,
            bytes_max: self.bytes_max.max(1),
            wait_ms: if self.bytes_min == 0 { 0 } else { ffi::millis(self.wait) },
            ..Default::default()
        }
    }
}

/// Limits for all partitions of a [`Replicas::read_all`] together.
#[derive(Clone, Copy, Debug)]
pub struct ReadLimits {
    pub bytes_min: u32,
    pub bytes_max: u32,
    /// For `bytes_min`.
    pub wait: Duration,
}

impl Default for ReadLimits {
    /// Reads up to 50 MiB, and does not wait.
    fn default() -> Self {
        Self { bytes_min: 1, bytes_max: 50 << 20, wait: Duration::ZERO }
    }
}

/// WriteTxnMarkers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Marker {
    pub partition: Partition,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// False: abort.
    pub commit: bool,
    pub coordinator_epoch: i32,
    pub transaction_version: i8,
}

/// ListOffsets.
#[derive(Clone, Copy, Debug)]
pub struct OffsetRequest {
    pub partition: Partition,
    pub topic_id: Option<TopicId>,
    pub leader_epoch: Option<i32>,
    /// Milliseconds since 1970, or one of the constants.
    pub timestamp: i64,
    /// The log ends at the last stable offset. False: at the high watermark.
    pub read_committed: bool,
}

impl Default for OffsetRequest {
    fn default() -> Self {
        Self { partition: Partition::default(), topic_id: None, leader_epoch: None, timestamp: 0, read_committed: true }
    }
}

impl OffsetRequest {
    pub const LATEST: i64 = sys::SLIPSTREAM_LATEST;
    pub const EARLIEST: i64 = sys::SLIPSTREAM_EARLIEST;
    pub const MAX_TIMESTAMP: i64 = sys::SLIPSTREAM_MAX_TIMESTAMP;

    pub(crate) fn to_c(self) -> sys::slipstream_offset_request {
        sys::slipstream_offset_request {
            flags: sys::SLIPSTREAM_CHECK_LEADER_EPOCH | flag_if(!self.read_committed, sys::SLIPSTREAM_READ_UNCOMMITTED),
            partition: self.partition.0,
            topic_id: self.topic_id.unwrap_or_default(),
            leader_epoch: self.leader_epoch.unwrap_or(-1),
            timestamp: self.timestamp,
            ..Default::default()
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochEnd {
    pub leader_epoch: i32,
    pub end_offset: i64,
}

impl Replicas {
    /// Appends a copy of one record. An `EventKind::Appended` with its `offset` follows. Records that wait for a partition
    /// together share a batch, and one that is refused fails alone.
    pub fn append_record(&self, tag: u64, request: &AppendRequest, record: &Record) -> Result<()> {
        if request.transactional_id.is_some() {
            return Err(Error::invalid("a transaction needs a batch of its producer: use append".into()));
        }
        let headers = record.headers_to_c();
        let (request, record) = (request.to_c(0, tag), record.to_c(&headers)?);
        call!(slipstream_replicas_append_records(self.handle, &request, &record, 1))
    }

    /// Appends a copy of one record batch, as a producer sends it. An `EventKind::Appended` follows.
    pub fn append(&self, tag: u64, request: &AppendRequest, batch: &[u8]) -> Result<()> {
        self.append_with(0, tag, request, batch.as_ptr(), batch.len())
    }

    /// As [`append`](Self::append), but makes no copy. The library only reads the batch, so appends may share it.
    ///
    /// # Safety
    /// `batch` must be valid for reads. After `Ok`, nothing may change or free it until its event has come, or these
    /// replicas are dropped.
    pub unsafe fn append_borrowed(&self, tag: u64, request: &AppendRequest, batch: NonNull<[u8]>) -> Result<()> {
        self.append_with(sys::SLIPSTREAM_BORROW, tag, request, batch.as_ptr().cast(), batch.len())
    }

    fn append_with(
        &self,
        flags: u32,
        tag: u64,
        request: &AppendRequest,
        batch: *const u8,
        length: usize,
    ) -> Result<()> {
        let (transactional_id, request) = (request.c_transactional_id()?, request.to_c(flags, tag));
        let id = transactional_id.as_ref().map_or(ptr::null(), |id| id.as_ptr());
        call!(slipstream_replicas_append(self.handle, &request, batch.cast(), length, id))
    }

    /// Appends copies of many batches in this order. Each comes with a tag and a request, as for [`append`](Self::append).
    /// Once all have ended, an `EventKind::Appended` follows for each, in the same order. After an error none has begun.
    pub fn append_all(&self, appends: &[(u64, AppendRequest, &[u8])]) -> Result<()> {
        self.append_all_with(0, appends)
    }

    /// As [`append_all`](Self::append_all), but makes no copies.
    ///
    /// # Safety
    /// The rules of [`append_borrowed`](Self::append_borrowed) hold for each batch.
    pub unsafe fn append_all_borrowed(&self, appends: &[(u64, AppendRequest, NonNull<[u8]>)]) -> Result<()> {
        self.append_all_with(sys::SLIPSTREAM_BORROW, appends)
    }

    fn append_all_with<B: Copy + Into<NonNull<[u8]>>>(
        &self,
        flags: u32,
        appends: &[(u64, AppendRequest, B)],
    ) -> Result<()> {
        let ids: Vec<_> = appends.iter().map(|(_, request, _)| request.c_transactional_id()).collect::<Result<_>>()?;
        let (mut requests, mut batches) = (Vec::with_capacity(appends.len()), Vec::with_capacity(appends.len()));
        for (&(tag, request, batch), id) in appends.iter().zip(&ids) {
            let batch: NonNull<[u8]> = batch.into();
            requests.push(request.to_c(flags, tag));
            batches.push(sys::slipstream_append_batch {
                bytes: batch.as_ptr().cast(),
                length: batch.len(),
                transactional_id: id.as_ref().map_or(ptr::null(), |id| id.as_ptr()),
            });
        }
        call!(slipstream_replicas_append_all(self.handle, requests.as_ptr(), batches.as_ptr(), requests.len()))
    }

    /// Answers a [`TransactionCheck`](crate::TransactionCheck) with the coordinator's error code; 0: the append may go on.
    pub fn answer(&self, check_id: u64, kafka_error: i16) -> Result<()> {
        call!(slipstream_replicas_answer(self.handle, check_id, kafka_error.into()))
    }

    /// Ends a transaction. An `EventKind::MarkerWritten` follows.
    pub fn write_marker(&self, tag: u64, marker: &Marker) -> Result<()> {
        let request = sys::slipstream_marker_request {
            flags: flag_if(marker.commit, sys::SLIPSTREAM_COMMIT),
            tag,
            partition: marker.partition.0,
            producer_id: marker.producer_id,
            producer_epoch: marker.producer_epoch.into(),
            coordinator_epoch: marker.coordinator_epoch,
            transaction_version: marker.transaction_version.into(),
            ..Default::default()
        };
        call!(slipstream_replicas_write_marker(self.handle, &request))
    }

    /// An `EventKind::Fetched` follows.
    pub fn read(&self, tag: u64, request: &ReadRequest) -> Result<()> {
        let request = request.to_c(tag);
        call!(slipstream_replicas_read(self.handle, &request))
    }

    /// Reads many partitions, each with a tag. Once they have `limits.bytes_min` together, one of them fails or the wait
    /// is over, an `EventKind::Fetched` follows for each, in the same order. They share `limits.bytes_max` in that order
    /// too, and only the first batch of all may exceed a `bytes_max`. Their own `bytes_min` and `wait` have no effect.
    pub fn read_all(&self, reads: &[(u64, ReadRequest)], limits: &ReadLimits) -> Result<()> {
        let requests: Vec<_> = reads.iter().map(|&(tag, request)| request.to_c(tag)).collect();
        let limits = sys::slipstream_read_limits {
            bytes_min: limits.bytes_min,
            bytes_max: limits.bytes_max.max(1),
            wait_ms: if limits.bytes_min == 0 { 0 } else { ffi::millis(limits.wait) },
            ..Default::default()
        };
        call!(slipstream_replicas_read_all(self.handle, requests.as_ptr(), requests.len(), &limits))
    }

    pub fn list_offset(&self, request: &OffsetRequest) -> Result<ListedOffset> {
        let (request, mut listed) = (request.to_c(), ListedOffset::default());
        call!(slipstream_replicas_list_offset(self.handle, &request, &mut listed)).map(|()| listed)
    }

    /// Finds the first record at or after `timestamp`, also on a follower. Without one, returns the high watermark.
    pub fn find_offset(&self, partition: &Partition, timestamp: i64) -> Result<i64> {
        let mut offset = -1;
        call!(slipstream_replicas_find_offset(self.handle, &partition.0, timestamp, &mut offset)).map(|()| offset)
    }

    /// OffsetForLeaderEpoch: finds the highest epoch up to `epoch`, and where it ends.
    pub fn find_epoch_end(&self, partition: &Partition, epoch: i32, leader_epoch: Option<i32>) -> Result<EpochEnd> {
        let (current, mut end) = (leader_epoch.unwrap_or(-1), EpochEnd { leader_epoch: -1, end_offset: -1 });
        call!(slipstream_replicas_find_epoch_end(
            self.handle,
            &partition.0,
            epoch,
            current,
            &mut end.leader_epoch,
            &mut end.end_offset
        ))?;
        Ok(end)
    }

    /// DeleteRecords: deletes those below `offset`; -1: below the high watermark.
    /// It succeeds once the in-sync replicas have stored that, and waits up to 30 seconds. After an error, call it again.
    pub fn delete_records(&self, partition: &Partition, offset: i64) -> Result<()> {
        call!(slipstream_replicas_delete_records(self.handle, &partition.0, offset))
    }

    /// Returns the low watermark once all in-sync replicas have stored the new log start; else `Code::Timeout`.
    pub fn delete_records_confirmed(&self, partition: &Partition, offset: i64, timeout: Duration) -> Result<i64> {
        let (timeout, mut low_watermark) = (ffi::millis(timeout).max(1), -1);
        call!(slipstream_replicas_delete_records_confirmed(
            self.handle,
            &partition.0,
            offset,
            timeout,
            &mut low_watermark
        ))?;
        Ok(low_watermark)
    }

    /// DescribeProducers.
    pub fn producers(&self, partition: &Partition) -> Result<Vec<Producer>> {
        let list = Owned::new(|list| call!(slipstream_replicas_producers(self.handle, &partition.0, list)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe { ffi::convert_all(list.items, list.count, Producer::clone) })
    }
}
