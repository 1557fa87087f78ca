//! The calls that block, in a form that returns at once. An `EventKind::Done` with the tag follows each.
//! `<slipstream/c/tagged.h>` says in which order they take effect.

use std::time::Duration;

use crate::ffi::{self, c_text};
use crate::replicas::results_from_c;
use crate::{
    AbortedRange, Counters, Follower, ListedOffset, OffsetRequest, Partition, Producer, Progress, Replica, Replicas,
    Result, Source, State, Stored, TopicId, sys,
};

/// What the blocking form of a call returns.
#[derive(Debug)]
#[non_exhaustive]
pub enum Found<'a> {
    /// The call returns nothing, or has failed.
    Nothing,
    /// Of `begin_apply`: one for each state, also after a failure.
    Results(Vec<Result<()>>),
    Replicas(Vec<Replica>),
    Stored(Vec<Stored>),
    Counters(&'a Counters),
    /// Of `begin_list_offset`, `begin_find_offset`, `begin_find_epoch_end` and `begin_delete_records_confirmed`; and, with
    /// only its `leader_epoch`, of a table's `begin_barrier`.
    Offset(&'a ListedOffset),
    Producers(Vec<Producer>),
    /// Of a follower's `begin_read`. Pass `batches`, `offset` and `aborted` to [`Reader::new`](crate::Reader::new).
    Batches {
        batches: &'a [u8],
        offset: i64,
        aborted: &'a [AbortedRange],
        next_offset: i64,
    },
    Progress(Vec<Progress>),
    Source(Source),
}

impl<'a> Found<'a> {
    /// # Safety
    /// `event` comes from the library.
    pub(crate) unsafe fn from_c(event: &'a sys::slipstream_event) -> Self {
        // SAFETY: each pointer is NULL, or lives as long as the event.
        unsafe {
            if !event.results.is_null() {
                Self::Results(results_from_c(ffi::slice(event.results, event.result_count)))
            } else if let Some(list) = event.replica_list.as_ref() {
                Self::Replicas(Replica::all_from_c(list))
            } else if let Some(list) = event.stored_list.as_ref() {
                Self::Stored(Stored::all_from_c(list))
            } else if let Some(counters) = event.counters.as_ref() {
                Self::Counters(counters)
            } else if let Some(listed) = event.listed.as_ref() {
                Self::Offset(listed)
            } else if let Some(list) = event.producer_list.as_ref() {
                Self::Producers(ffi::convert_all(list.items, list.count, Producer::clone))
            } else if let Some(read) = event.batches.as_ref() {
                Self::Batches {
                    batches: ffi::slice(read.bytes, read.length),
                    offset: read.offset,
                    aborted: ffi::slice(read.aborted, read.aborted_count as usize),
                    next_offset: read.next_offset,
                }
            } else if let Some(list) = event.progress_list.as_ref() {
                Self::Progress(Progress::all_from_c(list))
            } else if let Some(source) = event.source.as_ref() {
                Self::Source(Source::from_c(source))
            } else {
                Self::Nothing
            }
        }
    }
}

impl Replicas {
    pub fn begin_set_broker(&self, tag: u64, broker_id: i32, address: &str) -> Result<()> {
        let address = c_text(address, "address")?;
        call!(slipstream_replicas_begin_set_broker(self.handle, tag, broker_id, address.as_ptr()))
    }

    pub fn begin_set_own_epoch(&self, tag: u64, epoch: i64) -> Result<()> {
        call!(slipstream_replicas_begin_set_own_epoch(self.handle, tag, epoch))
    }

    pub fn begin_set_broker_epoch(&self, tag: u64, broker_id: i32, epoch: i64) -> Result<()> {
        call!(slipstream_replicas_begin_set_broker_epoch(self.handle, tag, broker_id, epoch))
    }

    pub fn begin_apply(&self, tag: u64, states: &[State]) -> Result<()> {
        let states = State::all_to_c(states)?;
        call!(slipstream_replicas_begin_become(self.handle, tag, states.as_ptr(), states.len()))
    }

    pub fn begin_stop(&self, tag: u64, partition: &Partition) -> Result<()> {
        call!(slipstream_replicas_begin_stop(self.handle, tag, &partition.0))
    }

    pub fn begin_delete(&self, tag: u64, partition: &Partition) -> Result<()> {
        call!(slipstream_replicas_begin_delete(self.handle, tag, &partition.0))
    }

    pub fn begin_remove(&self, tag: u64, state: &State) -> Result<()> {
        let state = state.to_c()?;
        call!(slipstream_replicas_begin_remove(self.handle, tag, &state))
    }

    pub fn begin_configure(&self, tag: u64, topic: &str, properties: &str) -> Result<()> {
        let (topic, properties) = (c_text(topic, "topic")?, c_text(properties, "properties")?);
        call!(slipstream_replicas_begin_configure(self.handle, tag, topic.as_ptr(), properties.as_ptr()))
    }

    pub fn begin_configure_topic(&self, tag: u64, topic: &str, topic_id: TopicId, properties: &str) -> Result<()> {
        let (topic, properties) = (c_text(topic, "topic")?, c_text(properties, "properties")?);
        call!(slipstream_replicas_begin_configure_topic(
            self.handle,
            tag,
            topic.as_ptr(),
            topic_id.as_ptr(),
            properties.as_ptr()
        ))
    }

    pub fn begin_set_quotas(&self, tag: u64, leader: Option<i64>, follower: Option<i64>) -> Result<()> {
        call!(slipstream_replicas_begin_set_quotas(self.handle, tag, leader.unwrap_or(-1), follower.unwrap_or(-1)))
    }

    pub fn begin_list(&self, tag: u64) -> Result<()> {
        call!(slipstream_replicas_begin_list(self.handle, tag))
    }

    pub fn begin_stored(&self, tag: u64) -> Result<()> {
        call!(slipstream_replicas_begin_stored(self.handle, tag))
    }

    pub fn begin_counters(&self, tag: u64) -> Result<()> {
        call!(slipstream_replicas_begin_counters(self.handle, tag))
    }

    pub fn begin_list_offset(&self, tag: u64, request: &OffsetRequest) -> Result<()> {
        let request = request.to_c();
        call!(slipstream_replicas_begin_list_offset(self.handle, tag, &request))
    }

    pub fn begin_find_offset(&self, tag: u64, partition: &Partition, timestamp: i64) -> Result<()> {
        call!(slipstream_replicas_begin_find_offset(self.handle, tag, &partition.0, timestamp))
    }

    /// Finds a `leader_epoch`, and as `offset` where that ends.
    pub fn begin_find_epoch_end(
        &self,
        tag: u64,
        partition: &Partition,
        epoch: i32,
        leader_epoch: Option<i32>,
    ) -> Result<()> {
        call!(slipstream_replicas_begin_find_epoch_end(
            self.handle,
            tag,
            &partition.0,
            epoch,
            leader_epoch.unwrap_or(-1)
        ))
    }

    pub fn begin_delete_records(&self, tag: u64, partition: &Partition, offset: i64) -> Result<()> {
        call!(slipstream_replicas_begin_delete_records(self.handle, tag, &partition.0, offset))
    }

    /// Finds the low watermark, as `offset`.
    pub fn begin_delete_records_confirmed(
        &self,
        tag: u64,
        partition: &Partition,
        offset: i64,
        timeout: Duration,
    ) -> Result<()> {
        let timeout = ffi::millis(timeout).max(1);
        call!(slipstream_replicas_begin_delete_records_confirmed(self.handle, tag, &partition.0, offset, timeout))
    }

    pub fn begin_producers(&self, tag: u64, partition: &Partition) -> Result<()> {
        call!(slipstream_replicas_begin_producers(self.handle, tag, &partition.0))
    }
}

impl Follower {
    pub fn begin_wait_until_caught_up(&self, tag: u64, timeout: Option<Duration>) -> Result<()> {
        call!(slipstream_follower_begin_wait_until_caught_up(self.handle, tag, timeout.map_or(-1, ffi::millis)))
    }

    pub fn begin_read(&self, tag: u64, partition: &Partition, offset: i64, bytes_max: usize) -> Result<()> {
        call!(slipstream_follower_begin_read(self.handle, tag, &partition.0, offset, bytes_max))
    }

    pub fn begin_progress(&self, tag: u64) -> Result<()> {
        call!(slipstream_follower_begin_progress(self.handle, tag))
    }

    pub fn begin_describe_source(&self, tag: u64) -> Result<()> {
        call!(slipstream_follower_begin_describe_source(self.handle, tag))
    }
}
