//! Makes a record batch, and reads the records of batches.

use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;
use std::ptr;

use crate::ffi::{self, Owned};
use crate::{Error, Result, sys};

/// A producer's records from `first_offset` up to its next abort marker.
pub type AbortedRange = sys::slipstream_aborted_range;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Header<'a> {
    pub key: &'a [u8],
    pub value: Option<&'a [u8]>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record<'a> {
    /// Appends ignore it.
    pub offset: i64,
    /// Milliseconds since 1970. In an append, 0 means now.
    pub timestamp: i64,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: Vec<Header<'a>>,
}

impl Record<'_> {
    pub(crate) fn headers_to_c(&self) -> Vec<sys::slipstream_header> {
        let to_c = |header: &Header| sys::slipstream_header {
            key: bytes_to_c(Some(header.key)),
            value: bytes_to_c(header.value),
        };
        self.headers.iter().map(to_c).collect()
    }

    /// The result points into the record and into `headers`.
    pub(crate) fn to_c(&self, headers: &[sys::slipstream_header]) -> Result<sys::slipstream_record> {
        Ok(sys::slipstream_record {
            header_count: headers
                .len()
                .try_into()
                .map_err(|_| Error::invalid("a record has too many headers".into()))?,
            headers: headers.as_ptr(),
            timestamp: self.timestamp,
            key: bytes_to_c(self.key),
            value: bytes_to_c(self.value),
            ..Default::default()
        })
    }
}

/// The idempotent or transactional producer of a batch.
#[derive(Clone, Copy, Debug, Default)]
pub struct BatchProducer {
    pub id: i64,
    pub epoch: i16,
    /// Counts the producer's records in this partition and epoch, from 0.
    pub first_sequence: i32,
    pub is_transactional: bool,
}

fn bytes_to_c(bytes: Option<&[u8]>) -> sys::slipstream_bytes {
    bytes.map_or_else(Default::default, |bytes| sys::slipstream_bytes {
        data: bytes.as_ptr().cast(),
        length: bytes.len(),
    })
}

unsafe fn bytes_from_c<'a>(bytes: sys::slipstream_bytes) -> Option<&'a [u8]> {
    // SAFETY: the caller knows how long the library keeps them.
    (!bytes.data.is_null()).then(|| unsafe { ffi::slice(bytes.data.cast(), bytes.length) })
}

/// Whole record batches in Kafka's format, as a `[u8]`.
pub struct Batches(pub(crate) Owned<sys::slipstream_batches>);

impl Batches {
    /// Returns one batch for [`Replicas::append`](crate::Replicas::append). It needs at least one record.
    pub fn make(records: &[Record], producer: Option<BatchProducer>) -> Result<Self> {
        let headers: Vec<_> = records.iter().map(Record::headers_to_c).collect();
        let records = records.iter().zip(&headers).map(|(record, headers)| record.to_c(headers));
        let records = records.collect::<Result<Vec<_>>>()?;
        let producer = producer.map(|producer| sys::slipstream_batch_producer {
            flags: ffi::flag_if(producer.is_transactional, sys::SLIPSTREAM_TRANSACTIONAL),
            producer_id: producer.id,
            producer_epoch: producer.epoch.into(),
            first_sequence: producer.first_sequence,
            ..Default::default()
        });
        let made = Owned::new(|batch| match &producer {
            Some(producer) => call!(slipstream_batch_make_for(producer, records.as_ptr(), records.len(), batch)),
            None => call!(slipstream_batch_make(records.as_ptr(), records.len(), batch)),
        });
        made.map(Self)
    }

    /// Returns where to read on.
    pub fn next_offset(&self) -> i64 {
        self.0.next_offset
    }

    /// Returns the records from the offset of the read on, without those of aborted transactions.
    pub fn records(&self) -> Result<Reader<'_>> {
        // SAFETY: the ranges live as long as the allocation.
        Reader::new(self, self.0.offset, unsafe { ffi::slice(self.0.aborted, self.0.aborted_count as usize) })
    }
}

impl Deref for Batches {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        // SAFETY: the bytes live as long as the allocation.
        unsafe { ffi::slice(self.0.bytes, self.0.length) }
    }
}

impl fmt::Debug for Batches {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "Batches({} bytes)", self.len())
    }
}

/// Reads the records of batches. Decompresses them, and skips the markers of transactions.
pub struct Reader<'a> {
    reader: Owned<sys::slipstream_reader>,
    batches: PhantomData<&'a [u8]>,
}

impl<'a> Reader<'a> {
    /// For batches from elsewhere, such as your own storage: the result of a read has `records()`. Begins with the record
    /// at offset `from`, or the first one above it, and leaves out the records of `aborted`.
    pub fn new(batches: &'a [u8], from: i64, aborted: &[AbortedRange]) -> Result<Self> {
        let reader = Owned::new(|reader| {
            call!(slipstream_reader_new_committed(
                batches.as_ptr().cast(),
                batches.len(),
                from,
                aborted.as_ptr(),
                aborted.len(),
                reader
            ))
        })?;
        Ok(Self { reader, batches: PhantomData })
    }

    /// Returns `None` at the end, and an error if the bytes are corrupt.
    pub fn next_record(&mut self) -> Result<Option<Record<'_>>> {
        let mut next = ptr::null();
        call!(slipstream_reader_next(self.reader.as_ptr(), &mut next))?;
        // SAFETY: the record is valid until the next call, and the result borrows `self` until then.
        Ok(unsafe {
            next.as_ref().map(|record| Record {
                offset: record.offset,
                timestamp: record.timestamp,
                key: bytes_from_c(record.key),
                value: bytes_from_c(record.value),
                headers: ffi::slice(record.headers, record.header_count as usize)
                    .iter()
                    .map(|header| Header {
                        key: bytes_from_c(header.key).unwrap_or_default(),
                        value: bytes_from_c(header.value),
                    })
                    .collect(),
            })
        })
    }
}
