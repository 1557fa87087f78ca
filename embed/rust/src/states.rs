//! The states of partitions and replicas. `<slipstream/replicas/states.h>` explains the fields.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ffi::{CStr, OsStr, c_char};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use crate::{Error, Result, ffi, sys};

pub type TopicId = [u8; 16];
pub type Counters = sys::slipstream_counters;

/// A topic and an index. It holds the name itself, so a request needs no allocation.
#[derive(Clone, Copy, Default)]
#[repr(transparent)]
pub struct Partition(pub(crate) sys::slipstream_partition);

impl Partition {
    pub fn new(topic: &str, index: i32) -> Result<Self> {
        let mut partition = sys::slipstream_partition { index, ..Default::default() };
        if topic.len() >= partition.topic.len() || topic.contains('\0') {
            return Err(Error::invalid(format!("topic {topic:?} is too long, or has a NUL")));
        }
        partition.topic.iter_mut().zip(topic.bytes()).for_each(|(to, from)| *to = from as c_char);
        Ok(Self(partition))
    }

    pub fn topic(&self) -> &str {
        // SAFETY: `new` and the library end the name with NUL.
        unsafe { CStr::from_ptr(self.0.topic.as_ptr()) }.to_str().unwrap_or_default()
    }

    pub fn index(&self) -> i32 {
        self.0.index
    }

    fn key(&self) -> (&str, i32) {
        (self.topic(), self.index())
    }
}

impl fmt::Display for Partition {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}-{}", self.topic(), self.index())
    }
}

impl fmt::Debug for Partition {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}

impl PartialEq for Partition {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl Eq for Partition {}

impl PartialOrd for Partition {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Partition {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(&other.key())
    }
}

impl Hash for Partition {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.key().hash(hasher);
    }
}

pub(crate) fn ids_to_c(brokers: &[i32]) -> Result<sys::slipstream_ids> {
    let mut ids = sys::slipstream_ids { count: brokers.len() as u32, ..Default::default() };
    let too_many = || Error::invalid(format!("a partition has at most {} replicas", sys::SLIPSTREAM_REPLICAS_MAX));
    ids.ids.get_mut(..brokers.len()).ok_or_else(too_many)?.copy_from_slice(brokers);
    Ok(ids)
}

pub(crate) fn ids_from_c(ids: &sys::slipstream_ids) -> Vec<i32> {
    ids.ids[..ids.count as usize].to_vec()
}

/// A partition as the controller has it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    pub partition: Partition,
    pub topic_id: TopicId,
    pub leader: Option<i32>,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// This and the next two are for [`controller`](crate::controller), and must be stored with the rest. 0 means 1.
    pub min_isr: i32,
    pub eligible: Vec<i32>,
    pub last_eligible: Vec<i32>,
    /// While a reassignment adds replicas: how many there were; else 0. It must be stored too.
    pub earlier_replicas: i32,
}

impl State {
    pub(crate) fn to_c(&self) -> Result<sys::slipstream_state> {
        Ok(sys::slipstream_state {
            partition: self.partition.0,
            topic_id: self.topic_id,
            leader: self.leader.unwrap_or(-1),
            leader_epoch: self.leader_epoch,
            partition_epoch: self.partition_epoch,
            replicas: ids_to_c(&self.replicas)?,
            isr: ids_to_c(&self.isr)?,
            min_isr: self.min_isr,
            eligible: ids_to_c(&self.eligible)?,
            last_eligible: ids_to_c(&self.last_eligible)?,
            earlier_replicas: self.earlier_replicas,
            ..Default::default()
        })
    }

    pub(crate) fn all_to_c(states: &[Self]) -> Result<Vec<sys::slipstream_state>> {
        states.iter().map(Self::to_c).collect()
    }

    pub(crate) fn from_c(state: &sys::slipstream_state) -> Self {
        Self {
            partition: Partition(state.partition),
            topic_id: state.topic_id,
            leader: ffi::known(state.leader),
            leader_epoch: state.leader_epoch,
            partition_epoch: state.partition_epoch,
            replicas: ids_from_c(&state.replicas),
            isr: ids_from_c(&state.isr),
            min_isr: state.min_isr,
            eligible: ids_from_c(&state.eligible),
            last_eligible: ids_from_c(&state.last_eligible),
            earlier_replicas: state.earlier_replicas,
        }
    }
}

/// A change of the ISR that a leader wants.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IsrChange {
    pub partition: Partition,
    pub leader_epoch: i32,
    pub partition_epoch: i32,
    pub isr: Vec<i32>,
    /// Of each member of `isr`; -1: unknown.
    pub broker_epochs: Vec<i64>,
    /// All 0: it is not checked.
    pub topic_id: TopicId,
}

impl IsrChange {
    pub(crate) fn to_c(&self) -> Result<sys::slipstream_isr_change> {
        Ok(sys::slipstream_isr_change {
            partition: self.partition.0,
            leader_epoch: self.leader_epoch,
            partition_epoch: self.partition_epoch,
            isr: ids_to_c(&self.isr)?,
            broker_epochs: std::array::from_fn(|member| self.broker_epochs.get(member).copied().unwrap_or(-1)),
            topic_id: self.topic_id,
            ..Default::default()
        })
    }

    pub(crate) fn from_c(change: &sys::slipstream_isr_change) -> Self {
        Self {
            partition: Partition(change.partition),
            leader_epoch: change.leader_epoch,
            partition_epoch: change.partition_epoch,
            isr: ids_from_c(&change.isr),
            broker_epochs: change.broker_epochs[..change.isr.count as usize].to_vec(),
            topic_id: change.topic_id,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Leader,
    Follower,
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Replica {
    /// `None`: it is stopped, or its log dir is offline.
    pub role: Option<Role>,
    pub state: State,
    pub log_start: i64,
    pub log_end: i64,
    pub high_watermark: i64,
    /// On the leader: the log end of each replica that it knows, by broker id.
    pub follower_ends: BTreeMap<i32, i64>,
    /// Why it has failed, such as "disk-full"; empty: it has not.
    pub trouble: String,
}

impl Replica {
    /// # Safety
    /// `list` comes from the library.
    pub(crate) unsafe fn all_from_c(list: &sys::slipstream_replica_list) -> Vec<Self> {
        // SAFETY: see above.
        unsafe { ffi::convert_all(list.items, list.count, Self::from_c) }
    }

    unsafe fn from_c(replica: &sys::slipstream_replica) -> Self {
        // SAFETY: both live as long as the list.
        let (state, trouble) = unsafe { (State::from_c(&*replica.state), ffi::text(replica.trouble)) };
        let ends = state.replicas.iter().copied().zip(replica.follower_ends);
        Self {
            role: match replica.role {
                sys::SLIPSTREAM_ROLE_LEADER => Some(Role::Leader),
                sys::SLIPSTREAM_ROLE_FOLLOWER => Some(Role::Follower),
                _ => None,
            },
            follower_ends: ends.filter(|&(_, end)| end >= 0).collect(),
            state,
            log_start: replica.log_start,
            log_end: replica.log_end,
            high_watermark: replica.high_watermark,
            trouble: trouble.into_owned(),
        }
    }
}

/// A partition in the log dirs of a broker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stored {
    pub broker_id: i32,
    pub partition: Partition,
    pub topic_id: TopicId,
    pub log_start: i64,
    pub log_end: i64,
    pub high_watermark: i64,
    pub bytes: u64,
    pub log_dir: PathBuf,
    /// The first offset of each leader epoch.
    pub epoch_starts: BTreeMap<i32, i64>,
    /// Of its last record.
    pub leader_epoch: Option<i32>,
}

impl Stored {
    /// # Safety
    /// `list` comes from the library.
    pub(crate) unsafe fn all_from_c(list: &sys::slipstream_stored_list) -> Vec<Self> {
        // SAFETY: see above.
        unsafe { ffi::convert_all(list.items, list.count, Self::from_c) }
    }

    unsafe fn from_c(log: &sys::slipstream_stored) -> Self {
        // SAFETY: both live as long as the list.
        let (log_dir, starts) =
            unsafe { (CStr::from_ptr(log.log_dir), ffi::slice(log.epoch_starts, log.epoch_start_count as usize)) };
        Self {
            broker_id: log.broker_id,
            partition: Partition(log.partition),
            topic_id: log.topic_id,
            log_start: log.log_start,
            log_end: log.log_end,
            high_watermark: log.high_watermark,
            bytes: log.bytes,
            log_dir: OsStr::from_bytes(log_dir.to_bytes()).into(),
            epoch_starts: starts.iter().map(|start| (start.leader_epoch as i32, start.offset)).collect(),
            leader_epoch: ffi::known(log.leader_epoch),
        }
    }

    /// Passes what a controller reads of the logs to `decide`. The pointers in them are valid during that call.
    pub(crate) fn with_c<T>(logs: &[Self], decide: impl FnOnce(&[sys::slipstream_stored]) -> T) -> T {
        let start_to_c =
            |(&epoch, &offset): (&i32, &i64)| sys::slipstream_epoch_start { leader_epoch: epoch.into(), offset };
        let starts: Vec<Vec<_>> = logs.iter().map(|log| log.epoch_starts.iter().map(start_to_c).collect()).collect();
        let converted = logs.iter().zip(&starts).map(|(log, starts)| sys::slipstream_stored {
            broker_id: log.broker_id,
            partition: log.partition.0,
            topic_id: log.topic_id,
            log_end: log.log_end,
            high_watermark: log.high_watermark,
            epoch_starts: starts.as_ptr(),
            epoch_start_count: starts.len() as u32,
            leader_epoch: log.leader_epoch.unwrap_or(-1),
            ..Default::default()
        });
        decide(&converted.collect::<Vec<_>>())
    }
}
