//! What a handle reports. `<slipstream/c/events.h>` explains the fields.

use std::borrow::Cow;
use std::fmt;
use std::ops::Range;
use std::os::fd::BorrowedFd;

use crate::ffi::{self, Owned};
use crate::{AbortedRange, EpochEnd, Error, Found, IsrChange, Partition, Reader, Result, State, sys};

/// Owns what its [`kind`](Self::kind) borrows. It stays valid after its handle is dropped.
pub struct Event(pub(crate) Owned<sys::slipstream_event>);

#[derive(Debug)]
#[non_exhaustive]
pub enum EventKind<'a> {
    /// Also the lines of `log.level=debug`.
    Notice(Notice<'a>),
    /// After an error, `appended.offset` says whether the batch is in this log.
    Appended {
        tag: u64,
        result: Result<()>,
        appended: Appended<'a>,
    },
    Fetched {
        tag: u64,
        result: Result<()>,
        fetched: Fetched<'a>,
    },
    MarkerWritten {
        tag: u64,
        result: Result<()>,
    },
    /// A call whose name has `begin_` has ended.
    Done {
        tag: u64,
        result: Result<()>,
        found: Found<'a>,
    },
    /// Comes again every second, until the broker gets a new state.
    IsrChange(IsrChange),
    TransactionCheck(TransactionCheck<'a>),
    /// The high watermark of these partitions has advanced.
    Readable(&'a [Partition]),
    /// It counts for `buffer_bytes` until the event is dropped.
    Delivery(Delivery<'a>),
    /// Of a [`Member`](crate::Member): send it to the controller, or drop it if none can be reached.
    Report(&'a [u8]),
    /// Of a member: the states that its replicas have just taken; none if only its phase has changed. A replica that
    /// was stopped or deleted, or whose log cannot be used, has no leader.
    Change(Vec<State>),
    /// Of a later library.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    Info,
    Warning,
    /// Somebody has to act.
    Error,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum About {
    Other,
    Leader,
    Partition,
    Gap,
    Truncation,
    LogDir,
    Move,
    /// Nothing is copied any more.
    End,
}

#[derive(Debug)]
#[non_exhaustive]
pub struct Notice<'a> {
    pub severity: Severity,
    pub about: About,
    pub message: Cow<'a, str>,
    /// A name from docs/operate/troubleshooting.md, such as "disk-full"; or empty.
    pub trouble: Cow<'a, str>,
    pub leader: Option<i32>,
    pub partitions: &'a [Partition],
    /// The offsets that each of the partitions has lost; or empty.
    pub offsets: Vec<Range<i64>>,
}

#[derive(Debug)]
#[non_exhaustive]
pub struct Appended<'a> {
    /// Of the first record. `None`: nothing was appended.
    pub offset: Option<i64>,
    pub log_append_time: Option<i64>,
    pub log_start: i64,
    /// The indexes of the records for which the batch was refused.
    pub invalid_records: &'a [i32],
}

/// A part of a segment file, for `sendfile` or `pread`. It may end with a part of a batch.
#[derive(Debug)]
pub struct Region<'a> {
    pub file: BorrowedFd<'a>,
    pub position: i64,
    pub length: usize,
}

#[derive(Debug)]
#[non_exhaustive]
pub struct Fetched<'a> {
    /// The first one may begin below the offset of the request.
    pub batches: &'a [u8],
    /// Instead of `batches` and `next_offset`, with `as_region`.
    pub region: Option<Region<'a>>,
    pub next_offset: i64,
    pub log_start: i64,
    pub high_watermark: i64,
    pub last_stable_offset: i64,
    pub aborted: &'a [AbortedRange],
    /// The reader has records from its `end_offset` on that this log lacks.
    pub diverging: Option<EpochEnd>,
    /// This broker leads, and all confirmed records lie below `high_watermark`. A new leader needs fetches of its
    /// followers to know that.
    pub knows_end: bool,
    /// Of the request.
    pub offset: i64,
}

impl<'a> Fetched<'a> {
    /// Returns the records from the offset of the request on, without those of aborted transactions.
    pub fn records(&self) -> Result<Reader<'a>> {
        Reader::new(self.batches, self.offset, self.aborted)
    }
}

/// Ask the coordinator whether the partition is part of the open transaction, then [answer](crate::Replicas::answer).
#[derive(Debug)]
#[non_exhaustive]
pub struct TransactionCheck<'a> {
    pub id: u64,
    pub partition: &'a Partition,
    pub transactional_id: Cow<'a, str>,
    pub producer_id: i64,
    pub producer_epoch: i16,
    /// The coordinator must add the partition.
    pub add: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Records,
    /// The source has lost the records from `next_offset` on: drop them.
    Truncation,
    /// The source deleted records below `next_offset` before they were delivered.
    Gap,
    /// The partition begins again.
    NewTopic,
}

/// The next step of one partition, for a follower without log dirs.
#[derive(Debug)]
#[non_exhaustive]
pub struct Delivery<'a> {
    pub step: Step,
    pub partition: &'a Partition,
    pub batches: &'a [u8],
    pub next_offset: i64,
    pub high_watermark: Option<i64>,
    /// Replaces the partition's last one. Store it with the batches.
    pub position: Cow<'a, str>,
    pub memory_bytes: usize,
}

impl<'a> Delivery<'a> {
    pub fn records(&self) -> Result<Reader<'a>> {
        Reader::new(self.batches, 0, &[])
    }
}

impl Event {
    pub fn kind(&self) -> EventKind<'_> {
        let (event, tag) = (&*self.0, self.0.tag);
        // SAFETY: the kind says which pointers are set. What they point to lives as long as the event.
        unsafe {
            let result = Error::check(event.code, event.kafka_error, event.message);
            match event.kind {
                sys::SLIPSTREAM_EVENT_NOTICE => EventKind::Notice(notice(event)),
                sys::SLIPSTREAM_EVENT_APPENDED => {
                    EventKind::Appended { tag, result, appended: appended(&*event.appended) }
                }
                sys::SLIPSTREAM_EVENT_FETCHED => EventKind::Fetched { tag, result, fetched: fetched(&*event.fetched) },
                sys::SLIPSTREAM_EVENT_MARKER_WRITTEN => EventKind::MarkerWritten { tag, result },
                sys::SLIPSTREAM_EVENT_DONE => EventKind::Done { tag, result, found: Found::from_c(event) },
                sys::SLIPSTREAM_EVENT_ISR_CHANGE => EventKind::IsrChange(IsrChange::from_c(&*event.isr_change)),
                sys::SLIPSTREAM_EVENT_TRANSACTION_CHECK => EventKind::TransactionCheck(check(&*event.check)),
                sys::SLIPSTREAM_EVENT_READABLE => EventKind::Readable(partitions(event)),
                sys::SLIPSTREAM_EVENT_DELIVERY => {
                    delivery(&*event.delivery).map_or(EventKind::Unknown, EventKind::Delivery)
                }
                sys::SLIPSTREAM_EVENT_REPORT => EventKind::Report(ffi::slice(event.report, event.report_length)),
                sys::SLIPSTREAM_EVENT_CHANGE => {
                    EventKind::Change(ffi::convert_all(event.states, event.state_count, State::from_c))
                }
                _ => EventKind::Unknown,
            }
        }
    }
}

impl fmt::Debug for Event {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.kind().fmt(out)
    }
}

// The functions below take parts of an event of the library.

fn partition(partition: &sys::slipstream_partition) -> &Partition {
    // SAFETY: `Partition` is transparent.
    unsafe { &*std::ptr::from_ref(partition).cast() }
}

unsafe fn partitions(event: &sys::slipstream_event) -> &[Partition] {
    // SAFETY: they live as long as the event, and `Partition` is transparent.
    unsafe { ffi::slice(event.partitions.cast(), event.partition_count) }
}

unsafe fn notice(event: &sys::slipstream_event) -> Notice<'_> {
    // SAFETY: all of it lives as long as the event.
    unsafe {
        let notice = &*event.notice;
        Notice {
            severity: match notice.severity {
                sys::SLIPSTREAM_INFO => Severity::Info,
                sys::SLIPSTREAM_WARNING => Severity::Warning,
                _ => Severity::Error,
            },
            about: match notice.about {
                sys::SLIPSTREAM_ABOUT_LEADER => About::Leader,
                sys::SLIPSTREAM_ABOUT_PARTITION => About::Partition,
                sys::SLIPSTREAM_ABOUT_GAP => About::Gap,
                sys::SLIPSTREAM_ABOUT_TRUNCATION => About::Truncation,
                sys::SLIPSTREAM_ABOUT_LOG_DIR => About::LogDir,
                sys::SLIPSTREAM_ABOUT_MOVE => About::Move,
                sys::SLIPSTREAM_ABOUT_END => About::End,
                _ => About::Other,
            },
            message: ffi::text(event.message),
            trouble: ffi::text(notice.trouble),
            leader: ffi::known(notice.leader),
            partitions: partitions(event),
            offsets: ffi::slice(notice.offsets, event.partition_count).iter().map(|lost| lost.from..lost.to).collect(),
        }
    }
}

unsafe fn appended(appended: &sys::slipstream_appended) -> Appended<'_> {
    Appended {
        offset: ffi::known(appended.offset),
        log_append_time: ffi::known(appended.log_append_time),
        log_start: appended.log_start,
        // SAFETY: they live as long as the event.
        invalid_records: unsafe { ffi::slice(appended.invalid_records, appended.invalid_record_count as usize) },
    }
}

unsafe fn fetched(fetched: &sys::slipstream_fetched) -> Fetched<'_> {
    // SAFETY: the event keeps the file open, and owns the rest.
    unsafe {
        let region = ffi::known(fetched.descriptor).map(|descriptor| Region {
            file: BorrowedFd::borrow_raw(descriptor),
            position: fetched.position,
            length: fetched.length,
        });
        Fetched {
            batches: if region.is_some() { &[] } else { ffi::slice(fetched.batches, fetched.length) },
            region,
            next_offset: fetched.next_offset,
            log_start: fetched.log_start,
            high_watermark: fetched.high_watermark,
            last_stable_offset: fetched.last_stable_offset,
            aborted: ffi::slice(fetched.aborted, fetched.aborted_count as usize),
            diverging: ffi::known(fetched.diverging_end_offset)
                .map(|end_offset| EpochEnd { leader_epoch: fetched.diverging_epoch, end_offset }),
            knows_end: fetched.knows_end != 0,
            offset: fetched.offset,
        }
    }
}

unsafe fn check(check: &sys::slipstream_transaction_check) -> TransactionCheck<'_> {
    TransactionCheck {
        id: check.id,
        partition: partition(&check.partition),
        // SAFETY: it lives as long as the event.
        transactional_id: unsafe { ffi::text(check.transactional_id) },
        producer_id: check.producer_id,
        producer_epoch: check.producer_epoch as i16,
        add: check.add != 0,
    }
}

unsafe fn delivery(delivery: &sys::slipstream_delivery) -> Option<Delivery<'_>> {
    // SAFETY: both live as long as the event.
    let (batches, position) = unsafe { (ffi::slice(delivery.batches, delivery.length), ffi::text(delivery.position)) };
    Some(Delivery {
        step: match delivery.step {
            sys::SLIPSTREAM_STEP_RECORDS => Step::Records,
            sys::SLIPSTREAM_STEP_TRUNCATION => Step::Truncation,
            sys::SLIPSTREAM_STEP_GAP => Step::Gap,
            sys::SLIPSTREAM_STEP_NEW_TOPIC => Step::NewTopic,
            _ => return None,
        },
        partition: partition(&delivery.partition),
        batches,
        next_offset: delivery.next_offset,
        high_watermark: ffi::known(delivery.high_watermark),
        position,
        memory_bytes: delivery.memory_bytes,
    })
}
