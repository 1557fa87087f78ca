//! The tables of a node. Each read sees all writes that were acknowledged before the call.

use std::{fmt, ptr};

use crate::ffi::{self, Owned};
use crate::node_events::Ended;
use crate::table::{copy_of, value_of};
use crate::{Code, Entry, Error, KeyRange, Node, Partition, Result, sys};

/// About 1 MiB of entries at most, in the byte order of their keys, all of one state.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Page {
    pub entries: Vec<Entry>,
    pub has_more: bool,
}

/// The event must be that of a get or a scan.
fn page_of(event: Owned<sys::slipstream_event>) -> Page {
    // SAFETY: see above.
    unsafe {
        let page = &*event.page;
        let entries =
            ffi::slice(page.entries, page.count).iter().map(|entry| (copy_of(&entry.key), copy_of(&entry.value)));
        Page { entries: entries.collect(), has_more: page.has_more != 0 }
    }
}

fn only_value_of(event: Ended) -> Option<Vec<u8>> {
    page_of(event).entries.pop().map(|(_, value)| value)
}

impl Node {
    pub async fn get(&self, table: &Partition, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let begin = |tag| {
            call!(slipstream_node_begin_get(self.handle, tag, &table.0, key.as_ptr().cast(), key.len(), self.timeout))
        };
        self.calls.begin(begin).await.map(only_value_of)
    }

    pub async fn scan(&self, table: &Partition, keys: KeyRange<'_>) -> Result<Page> {
        let begin = |tag| call!(slipstream_node_begin_scan(self.handle, tag, &table.0, &keys.to_c(), self.timeout));
        self.calls.begin(begin).await.map(page_of)
    }

    /// Runs `body`, and stores all its writes at once if each key that it has read still has that value. Otherwise it
    /// runs it again, so `body` must have no other effects. If `body` fails, nothing is written, and its error is
    /// returned once the values that led to it are confirmed.
    pub async fn update<T, E: From<Error>>(
        &self,
        table: &Partition,
        mut body: impl AsyncFnMut(&mut Transaction<'_>) -> std::result::Result<T, E>,
    ) -> std::result::Result<T, E> {
        let handle = Owned::new(|made| call!(slipstream_transaction_new(self.handle, &table.0, self.timeout, made)))?;
        let mut transaction = Transaction { node: self, handle };
        loop {
            let result = body(&mut transaction).await;
            if result.is_err() {
                call!(slipstream_transaction_drop_writes(transaction.handle.as_ptr()))?;
            }
            let begin = |tag| call!(slipstream_transaction_begin_commit(transaction.handle.as_ptr(), tag));
            match self.calls.begin(begin).await {
                Ok(_) => return result,
                Err(error) if error.code != Code::Stale => return Err(error.into()),
                Err(_) => {}
            }
        }
    }
}

/// Reads and writes the keys of one [`Node::update`].
pub struct Transaction<'a> {
    node: &'a Node,
    handle: Owned<sys::slipstream_transaction>,
}

impl Transaction<'_> {
    /// Sees this run's own writes. Other values may be old, and need not fit together: then the body runs again.
    pub async fn get(&mut self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let mut is_known = false;
        let known = value_of(|value| {
            call!(slipstream_transaction_try_get(
                self.handle.as_ptr(),
                key.as_ptr().cast(),
                key.len(),
                &mut is_known,
                value
            ))
        })?;
        if is_known {
            return Ok(known);
        }
        let begin =
            |tag| call!(slipstream_transaction_begin_get(self.handle.as_ptr(), tag, key.as_ptr().cast(), key.len()));
        self.node.calls.begin(begin).await.map(only_value_of)
    }

    pub fn put(&mut self, key: &[u8], value: &[u8]) -> Result<()> {
        let handle = self.handle.as_ptr();
        call!(slipstream_transaction_set(handle, key.as_ptr().cast(), key.len(), value.as_ptr().cast(), value.len()))
    }

    pub fn delete(&mut self, key: &[u8]) -> Result<()> {
        call!(slipstream_transaction_set(self.handle.as_ptr(), key.as_ptr().cast(), key.len(), ptr::null(), 0))
    }
}

impl fmt::Debug for Transaction<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Transaction").finish_non_exhaustive()
    }
}
