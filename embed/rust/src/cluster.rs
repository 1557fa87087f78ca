//! A controller, without its store and transport.

use std::collections::BTreeMap;
use std::ffi::c_char;
use std::ptr;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use crate::ffi::{self, Owned, c_text};
use crate::states::{ids_from_c, ids_to_c};
use crate::view::{texts_from_c, with_c_settings};
use crate::{Partition, Result, Settings, TopicId, View, sys};

#[derive(Clone, Debug, Default)]
pub struct ClusterOptions {
    pub cluster_id: String,
    /// A broker that is silent for longer is dead. `None`: 6 seconds.
    pub session_timeout: Option<Duration>,
    /// The defaults that the brokers' properties set. For checks and descriptions only.
    pub topic_defaults: Settings,
    /// `None`: 512 KiB.
    pub piece_bytes_max: Option<usize>,
}

/// An entry of the store. To append it, do this atomically and durably: check that the last number in the store is
/// `number` - 1 (0 if it is empty), and add the piece. That check stops a controller that was replaced.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Piece {
    pub number: i64,
    pub bytes: Vec<u8>,
    /// Once this piece is stored, those with lower numbers may be deleted.
    pub keep_from: i64,
}

/// A message for [`Member::apply`](crate::Member::apply).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reply {
    /// Of that member's last report.
    pub peer: u64,
    pub broker_id: i32,
    pub bytes: Vec<u8>,
}

#[derive(Clone, Debug, Default)]
pub struct NewTopic {
    pub name: String,
    /// 0 means 1.
    pub partitions: i32,
    /// `None`: 3. The call is `Unavailable` while fewer brokers are alive.
    pub replication_factor: Option<i16>,
    pub settings: Settings,
    /// The brokers of each partition, the preferred leader first. If there are any, they replace the two numbers.
    pub replicas: Vec<Vec<i32>>,
    pub validate_only: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Election {
    /// The first replica leads, if it is alive and in sync.
    Preferred,
    /// The best live replica replaces a leader that is missing, or cut off from its followers. May lose acknowledged records.
    Unclean,
}

impl Election {
    pub(crate) fn to_c(self) -> i32 {
        match self {
            Self::Preferred => sys::SLIPSTREAM_ELECT_PREFERRED,
            Self::Unclean => sys::SLIPSTREAM_ELECT_UNCLEAN,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Adoption {
    /// The brokers whose logs count.
    pub brokers: Vec<i32>,
    /// For a topic whose logs have several topic ids, or may have forked: a broker that has the right ones.
    pub topics_from: BTreeMap<String, i32>,
    /// Only shows the result, and stops no broker.
    pub validate_only: bool,
}

/// A partition after an adoption.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Adopted {
    pub partition: Partition,
    pub topic_id: TopicId,
    pub replicas: Vec<i32>,
    /// The broker whose log will lead. `None`: none has a log, so it begins empty.
    pub most_complete: Option<i32>,
    /// Of that log.
    pub log_end: i64,
    /// Brokers whose log is of another topic, or may have forked from that log.
    pub set_aside: Vec<i32>,
}

/// The controller for brokers that each run a [`Member`](crate::Member). You supply a store, a transport and the time,
/// in this loop: pass reports to [`on_report`](Self::on_report), store the pieces of
/// [`take_change`](Self::take_change), and send the replies of [`on_stored`](Self::on_stored).
///
/// The transport may lose, delay, reorder and repeat messages. It must authenticate its peers.
/// No call blocks. One that fails changes nothing, except with `Code::Failed`: then drop the cluster.
#[derive(Debug)]
pub struct Cluster {
    handle: *mut sys::slipstream_cluster,
    view: View,
    origin: OnceLock<Instant>, // the first time that it was given
}

// SAFETY: several threads may call the library with the same handle, and only `drop` frees it.
unsafe impl Send for Cluster {}
// SAFETY: as above.
unsafe impl Sync for Cluster {}

impl Cluster {
    /// Continues from all pieces in the store, in the order of their numbers; without any, begins a cluster.
    /// Call it only while you hold the lock or lease that makes this process the controller.
    pub fn load(options: &ClusterOptions, pieces: &[Vec<u8>]) -> Result<Self> {
        let cluster_id = c_text(&*options.cluster_id, "cluster_id")?;
        let pieces: Vec<_> = pieces
            .iter()
            .map(|piece| sys::slipstream_bytes { data: piece.as_ptr().cast(), length: piece.len() })
            .collect();
        let mut handle = ptr::null_mut();
        with_c_settings(&options.topic_defaults, |defaults| {
            let options = sys::slipstream_cluster_options {
                session_timeout_ms: options.session_timeout.map_or(0, ffi::millis),
                cluster_id: cluster_id.as_ptr(),
                topic_defaults: defaults.as_ptr(),
                topic_default_count: defaults.len(),
                piece_bytes_max: options.piece_bytes_max.unwrap_or(0),
                ..Default::default()
            };
            call!(slipstream_cluster_load(&options, pieces.as_ptr(), pieces.len(), &mut handle))
        })?;
        Ok(Self {
            handle,
            view: View::new(|view| call!(slipstream_cluster_view(handle, view))),
            origin: OnceLock::new(),
        })
    }

    pub fn view(&self) -> &View {
        &self.view
    }

    /// Takes a member's report. `peer`: any number by which you find the way back, such as a connection's.
    pub fn on_report(&self, peer: u64, report: &[u8]) -> Result<()> {
        call!(slipstream_cluster_on_report(self.handle, peer, report.as_ptr().cast(), report.len()))
    }

    /// Declares a broker dead at once, because its port refuses connections. `was_open`: you have reached it before.
    pub fn on_port_refuses(&self, broker_id: i32, was_open: bool) -> Result<()> {
        call!(slipstream_cluster_on_port_refuses(self.handle, broker_id, was_open))
    }

    /// Declares silent brokers dead, and returns all that has changed. Call it after each group of other calls, and at
    /// least ten times in each session timeout. If the store refuses a piece, or the outcome is unknown, drop the cluster.
    pub fn take_change(&self, now: Instant) -> Result<Vec<Piece>> {
        let list = Owned::new(|list| call!(slipstream_cluster_take_change(self.handle, self.millis(now), list)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe {
            ffi::convert_all(list.items, list.count, |piece| Piece {
                number: piece.number,
                bytes: copy_of(piece.bytes),
                keep_from: piece.keep_from,
            })
        })
    }

    /// Returns the replies to send. Call it once those pieces are stored, also if there were none. All other calls may
    /// come in between, and belong to the next change.
    pub fn on_stored(&self, now: Instant) -> Result<Vec<Reply>> {
        let list = Owned::new(|list| call!(slipstream_cluster_on_stored(self.handle, self.millis(now), list)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe {
            ffi::convert_all(list.items, list.count, |reply| Reply {
                peer: reply.peer,
                broker_id: reply.broker_id,
                bytes: copy_of(reply.bytes),
            })
        })
    }

    fn millis(&self, now: Instant) -> i64 {
        now.saturating_duration_since(*self.origin.get_or_init(|| now)).as_millis() as i64
    }

    /// Returns the lines for the operator since the last call, such as that a broker is dead.
    pub fn take_notices(&self) -> Result<Vec<String>> {
        Owned::new(|list| call!(slipstream_cluster_take_notices(self.handle, list))).map(texts_from_c)
    }

    /// Returns true if every live broker acts on this [`View::version`] or a later one.
    pub fn is_applied(&self, version: i64) -> Result<bool> {
        let mut is_applied = false;
        call!(slipstream_cluster_is_applied(self.handle, version, &mut is_applied)).map(|()| is_applied)
    }
}

/// These take effect with the next change: confirm them to a client once that is stored.
impl Cluster {
    pub fn create_topic(&self, topic: &NewTopic) -> Result<()> {
        with_c_topic(topic, |topic| call!(slipstream_cluster_create_topic(self.handle, topic)))
    }

    /// Changes the settings that it names, and keeps the others. `None` takes a setting back to its default.
    pub fn alter_topic(&self, topic: &str, changes: &[(&str, Option<&str>)]) -> Result<()> {
        with_c_changes(topic, changes, |topic, all| {
            call!(slipstream_cluster_alter_topic(self.handle, topic, all.as_ptr(), all.len()))
        })
    }

    /// Gives the topic that many partitions in all.
    pub fn widen_topic(&self, topic: &str, partitions: i32) -> Result<()> {
        let topic = c_text(topic, "topic")?;
        call!(slipstream_cluster_widen_topic(self.handle, topic.as_ptr(), partitions))
    }

    /// The name is free again once the live brokers with a replica have deleted it.
    pub fn delete_topic(&self, topic: &str) -> Result<()> {
        let topic = c_text(topic, "topic")?;
        call!(slipstream_cluster_delete_topic(self.handle, topic.as_ptr()))
    }

    /// Gives a partition other replicas, the preferred leader first; none: cancels that. `throttle`: bytes per second.
    pub fn reassign(&self, partition: &Partition, replicas: &[i32], throttle: Option<i64>) -> Result<()> {
        let replicas = ids_to_c(replicas)?;
        call!(slipstream_cluster_reassign(self.handle, &partition.0, &replicas, throttle.unwrap_or(-1)))
    }

    /// Fails with `Code::Stale` if no election is needed, and with `Code::Unavailable` if no such replica can lead now.
    pub fn elect(&self, partition: &Partition, election: Election) -> Result<()> {
        call!(slipstream_cluster_elect(self.handle, &partition.0, election.to_c()))
    }

    /// Rebuilds a lost or outdated store from the brokers' logs, and deletes none. Fails with `Code::Unavailable` until
    /// all of them have stopped leading and have reported: call it again, at least once in each session timeout. Other
    /// brokers set their logs aside when they return. Until it is configured, a topic deletes and compacts nothing.
    pub fn adopt(&self, adoption: &Adoption) -> Result<Vec<Adopted>> {
        adopt_with(adoption, |given, list| call!(slipstream_cluster_adopt(self.handle, given, list)))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // SAFETY: no other call runs, and none follows.
        unsafe { sys::slipstream_cluster_free(self.handle) }
    }
}

/// # Safety
/// `bytes` is a part of a list that is not freed yet.
unsafe fn copy_of(bytes: sys::slipstream_bytes) -> Vec<u8> {
    // SAFETY: see above.
    unsafe { ffi::slice(bytes.data.cast(), bytes.length) }.to_vec()
}

pub(crate) fn with_c_topic(
    topic: &NewTopic,
    pass: impl FnOnce(&sys::slipstream_new_topic) -> Result<()>,
) -> Result<()> {
    let name = c_text(&*topic.name, "name")?;
    let replicas = topic.replicas.iter().map(|ids| ids_to_c(ids)).collect::<Result<Vec<_>>>()?;
    with_c_settings(&topic.settings, |settings| {
        let topic = sys::slipstream_new_topic {
            flags: ffi::flag_if(topic.validate_only, sys::SLIPSTREAM_VALIDATE_ONLY),
            name: name.as_ptr(),
            partitions: topic.partitions,
            replication_factor: topic.replication_factor.map_or(-1, i32::from),
            settings: settings.as_ptr(),
            setting_count: settings.len(),
            replicas: replicas.as_ptr(),
            replicas_count: replicas.len(),
            ..Default::default()
        };
        pass(&topic)
    })
}

pub(crate) fn with_c_changes(
    topic: &str,
    changes: &[(&str, Option<&str>)],
    pass: impl FnOnce(*const c_char, &[sys::slipstream_setting]) -> Result<()>,
) -> Result<()> {
    let topic = c_text(topic, "topic")?;
    let texts = changes.iter().map(|&(name, value)| {
        Ok((c_text(name, "a setting's name")?, value.map(|value| c_text(value, "a setting's value")).transpose()?))
    });
    let texts = texts.collect::<Result<Vec<_>>>()?;
    let all = texts.iter().map(|(name, value)| sys::slipstream_setting {
        name: name.as_ptr(),
        value: value.as_ref().map_or(std::ptr::null(), |value| value.as_ptr()),
    });
    let all: Vec<_> = all.collect();
    pass(topic.as_ptr(), &all)
}

pub(crate) fn adopt_with(
    adoption: &Adoption,
    adopt: impl FnOnce(&sys::slipstream_adoption, *mut *mut sys::slipstream_adopted_list) -> Result<()>,
) -> Result<Vec<Adopted>> {
    let topics = adoption.topics_from.keys().map(|topic| c_text(&**topic, "topic")).collect::<Result<Vec<_>>>()?;
    let from: Vec<_> = (topics.iter().zip(adoption.topics_from.values()))
        .map(|(topic, &broker_id)| sys::slipstream_topic_from { topic: topic.as_ptr(), broker_id })
        .collect();
    let given = sys::slipstream_adoption {
        flags: ffi::flag_if(adoption.validate_only, sys::SLIPSTREAM_VALIDATE_ONLY),
        brokers: adoption.brokers.as_ptr(),
        broker_count: adoption.brokers.len(),
        topics_from: from.as_ptr(),
        topics_from_count: from.len(),
        ..Default::default()
    };

    let list = Owned::new(|list| adopt(&given, list))?;
    // SAFETY: it comes from the library.
    Ok(unsafe {
        ffi::convert_all(list.items, list.count, |adopted| Adopted {
            partition: Partition(adopted.partition),
            topic_id: adopted.topic_id,
            replicas: ids_from_c(&adopted.replicas),
            most_complete: (adopted.most_complete >= 0).then_some(adopted.most_complete),
            log_end: adopted.log_end,
            set_aside: ids_from_c(&adopted.set_aside),
        })
    })
}
