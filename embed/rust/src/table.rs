//! The last value of each key of a partition. `<slipstream/table.h>` has more.

use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::ptr;
use std::time::Duration;

use crate::ffi::{self, Owned, c_text};
use crate::{Partition, Replicas, Result, sys};

/// Its `code` is what a peek would return; 0: the table serves.
pub type TableProgress = sys::slipstream_table_progress;
/// A key and its value.
pub type Entry = (Vec<u8>, Vec<u8>);

#[derive(Clone, Debug, Default)]
pub struct TableOptions {
    pub partition: Partition,
    /// Of this table alone, outside the log dirs. `None`: it is built from the log at each `open`.
    pub directory: Option<PathBuf>,
    /// For tables that exceed memory. It needs a directory.
    pub on_rocksdb: bool,
    /// That all tables of a broker on RocksDB share, as the first one sets it. `None`: 64 MiB.
    pub cache_bytes: Option<usize>,
}

/// Selects the entries of a scan. The default selects all.
#[derive(Clone, Copy, Debug, Default)]
pub struct KeyRange<'a> {
    pub prefix: &'a [u8],
    /// No key is below it. The next page begins at the last key plus a zero byte.
    pub start: &'a [u8],
    /// The most entries; 0: all.
    pub limit: u32,
}

impl KeyRange<'_> {
    pub(crate) fn to_c(self) -> sys::slipstream_key_range {
        let to_c = |bytes: &[u8]| sys::slipstream_bytes { data: bytes.as_ptr().cast(), length: bytes.len() };
        sys::slipstream_key_range {
            limit: self.limit,
            prefix: to_c(self.prefix),
            start: to_c(self.start),
            ..Default::default()
        }
    }
}

/// Applies the committed records of this broker's replica. Write with [`Replicas::append`]; a record without a value
/// deletes its key. Dropping the table, or its replicas, closes it.
///
/// `get`, `scan`, `wait_for` and `barrier` block. In a task, call `begin_barrier`, and `peek` after its event.
#[derive(Debug)]
pub struct Table {
    handle: *mut sys::slipstream_table,
}

// SAFETY: several threads may call the library with the same handle, and only `drop` frees it.
unsafe impl Send for Table {}
// SAFETY: as above.
unsafe impl Sync for Table {}

impl Table {
    /// Call it on each broker. The partition need not exist yet.
    pub fn open(replicas: &Replicas, options: &TableOptions) -> Result<Self> {
        let directory = options.directory.as_deref().map_or(&[][..], |path| path.as_os_str().as_bytes());
        let directory = c_text(directory, "directory")?;
        let given = sys::slipstream_table_options {
            flags: ffi::flag_if(options.on_rocksdb, sys::SLIPSTREAM_ON_ROCKSDB),
            partition: options.partition.0,
            directory: directory.as_ptr(),
            cache_bytes: options.cache_bytes.unwrap_or(0),
            ..Default::default()
        };
        let mut handle = ptr::null_mut();
        call!(slipstream_table_open(replicas.handle, &given, &mut handle))?;
        Ok(Self { handle })
    }

    /// Returns the value of a key, on the leader. It sees every write that was acknowledged before the call, or fails.
    pub fn get(&self, key: &[u8], timeout: Duration) -> Result<Option<Vec<u8>>> {
        value_of(|value| {
            call!(slipstream_table_get(self.handle, key.as_ptr().cast(), key.len(), millis(timeout), value))
        })
    }

    /// Returns entries in the byte order of their keys, with the promise of [`get`](Self::get).
    pub fn scan(&self, keys: KeyRange, timeout: Duration) -> Result<Vec<Entry>> {
        entries_of(|list| call!(slipstream_table_scan(self.handle, &keys.to_c(), millis(timeout), list)))
    }

    /// As `get`, on any replica. The value may be old, unless a barrier has come first.
    pub fn peek(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        value_of(|value| call!(slipstream_table_peek(self.handle, key.as_ptr().cast(), key.len(), value)))
    }

    /// As `scan`, on any replica. The entries are all of one state, which may be old.
    pub fn peek_scan(&self, keys: KeyRange) -> Result<Vec<Entry>> {
        entries_of(|list| call!(slipstream_table_peek_scan(self.handle, &keys.to_c(), list)))
    }

    /// Returns once the table has applied the record at `offset`, on any replica.
    pub fn wait_for(&self, offset: i64, timeout: Duration) -> Result<()> {
        call!(slipstream_table_wait_for(self.handle, offset, millis(timeout)))
    }

    /// Proves that this broker leads, and waits until the table has all of its log. Each peek after it has the promise of
    /// `get`. Returns the leader epoch: pass it in an append that depends on such a peek.
    pub fn barrier(&self, timeout: Duration) -> Result<i32> {
        let mut leader_epoch = -1;
        call!(slipstream_table_barrier(self.handle, millis(timeout), &mut leader_epoch))?;
        Ok(leader_epoch)
    }

    /// An [`EventKind::Done`](crate::EventKind::Done) with the tag follows among the events of the replicas.
    pub fn begin_wait_for(&self, tag: u64, offset: i64, timeout: Duration) -> Result<()> {
        call!(slipstream_table_begin_wait_for(self.handle, tag, offset, millis(timeout)))
    }

    /// As `begin_wait_for`. After a success the event has the leader epoch, in [`Found::Offset`](crate::Found::Offset).
    pub fn begin_barrier(&self, tag: u64, timeout: Duration) -> Result<()> {
        call!(slipstream_table_begin_barrier(self.handle, tag, millis(timeout)))
    }

    pub fn progress(&self) -> Result<TableProgress> {
        let mut progress = TableProgress::default();
        call!(slipstream_table_describe(self.handle, &mut progress))?;
        Ok(progress)
    }

    /// Frees the directory. Calls that wait, and later ones, fail with [`Code::Closed`](crate::Code::Closed).
    pub fn close(&self) -> Result<()> {
        call!(slipstream_table_close(self.handle))
    }
}

impl Drop for Table {
    fn drop(&mut self) {
        // SAFETY: nothing borrows the handle any more. It may outlive its replicas.
        unsafe { sys::slipstream_table_free(self.handle) }
    }
}

/// In C a 0 asks for the default.
fn millis(timeout: Duration) -> i32 {
    ffi::millis(timeout).max(1)
}

/// # Safety
/// `bytes` is a part of a result of the library.
pub(crate) unsafe fn copy_of(bytes: &sys::slipstream_bytes) -> Vec<u8> {
    // SAFETY: see above.
    unsafe { ffi::slice(bytes.data.cast::<u8>(), bytes.length) }.to_vec()
}

pub(crate) fn value_of(read: impl FnOnce(*mut *mut sys::slipstream_bytes) -> Result<()>) -> Result<Option<Vec<u8>>> {
    // SAFETY: it comes from the library.
    Ok(Owned::optional(read)?.map(|value| unsafe { copy_of(&value) }))
}

fn entries_of(scan: impl FnOnce(*mut *mut sys::slipstream_entry_list) -> Result<()>) -> Result<Vec<Entry>> {
    let list = Owned::new(scan)?;
    // SAFETY: it comes from the library.
    Ok(unsafe { ffi::convert_all(list.items, list.count, |entry| (copy_of(&entry.key), copy_of(&entry.value))) })
}
