//! Kafka replication for a broker: a safe layer over Slipstream's C interface.
//!
//! A [`Node`] is one node of a replicated service, and the place to begin. For a broker of your own:
//! a [`Cluster`] decides who leads. Each broker runs a [`Member`] of it, whose [`Replicas`] lead and follow partitions.
//! A [`Table`] has the last value of each key of a partition.
//! [`controller`] has single decisions, for a controller of your own. A [`Follower`] copies topics of a Kafka cluster.
//! The C headers say what the functions of the same names promise.
//!
//! A call with a `tag` returns at once. If it returns `Ok`, exactly one [`Event`] with that tag follows. The other
//! calls of a handle may block, and so does dropping it: in a task, use their `begin_` forms or `spawn_blocking`.
//!
//! # What does not compile
//!
//! This is right:
//! ```no_run
//! # fn run(replicas: slipstream::Replicas) -> slipstream::Result<()> {
//! let address = replicas.address();
//! let event = replicas.poll(None)?;
//! println!("{address} {:?}", replicas.counters()?);
//! drop(replicas);
//! println!("{event:?}"); // an event outlives its handle
//! # Ok(()) }
//! ```
//! A handle cannot be used after it is freed,
//! ```compile_fail,E0382
//! # fn run(replicas: slipstream::Replicas) -> slipstream::Result<()> {
//! drop(replicas);
//! println!("{:?}", replicas.counters()?);
//! # Ok(()) }
//! ```
//! nor through a copy,
//! ```compile_fail,E0599
//! # fn run(follower: slipstream::Follower) {
//! let second = follower.clone();
//! # }
//! ```
//! nor through what borrows from it.
//! ```compile_fail,E0505
//! # fn run(replicas: slipstream::Replicas) {
//! let descriptor = std::os::fd::AsFd::as_fd(&replicas);
//! drop(replicas);
//! println!("{descriptor:?}");
//! # }
//! ```
//! The same holds for what an event points to,
//! ```compile_fail,E0505
//! # fn run(event: slipstream::Event) {
//! let kind = event.kind();
//! drop(event);
//! println!("{kind:?}");
//! # }
//! ```
//! and for a record after the next one is read.
//! ```compile_fail,E0499
//! # fn run(mut reader: slipstream::Reader) -> slipstream::Result<()> {
//! let first = reader.next_record()?;
//! let second = reader.next_record()?;
//! println!("{first:?} {second:?}");
//! # Ok(()) }
//! ```

#[macro_use]
mod ffi;

mod cluster;
pub mod controller;
mod error;
mod event;
mod follower;
mod member;
mod node;
mod node_events;
mod node_tables;
mod records;
mod replicas;
mod requests;
mod states;
#[cfg(feature = "tokio")]
mod stream;
#[rustfmt::skip]
pub mod sys;
mod table;
mod tagged;
mod view;

pub use cluster::{Adopted, Adoption, Cluster, ClusterOptions, Election, NewTopic, Piece, Reply};
pub use error::{Code, Error, Result};
pub use event::{
    About, Appended, Delivery, Event, EventKind, Fetched, Notice, Region, Severity, Step, TransactionCheck,
};
pub use follower::{CopyState, Follower, FollowerOptions, GroupOffset, Progress, Source, SourceTopic, Storage};
pub use member::{Member, MemberOptions, Phase};
pub use node::{Etcd, Health, Node, NodeOptions, Tls};
pub use node_tables::{Page, Transaction};
pub use records::{AbortedRange, BatchProducer, Batches, Header, Reader, Record};
pub use replicas::{Replicas, ReplicasOptions};
pub use requests::{
    Acks, AppendRequest, EpochEnd, ListedOffset, Marker, OffsetRequest, Producer, ReadLimits, ReadRequest,
};
pub use states::{Counters, IsrChange, Partition, Replica, Role, State, Stored, TopicId};
#[cfg(feature = "tokio")]
pub use stream::Events;
pub use table::{Entry, KeyRange, Table, TableOptions, TableProgress};
pub use tagged::Found;
pub use view::{BrokerInfo, MESSAGE_BYTES_MAX, PartitionInfo, Settings, TopicInfo, View};

/// Returns the release of the library, such as "0.1.0".
pub fn version() -> String {
    // SAFETY: it returns a static text.
    unsafe { ffi::text(sys::slipstream_version()) }.into_owned()
}
