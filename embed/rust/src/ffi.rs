//! Between Rust's types and those of C.

use std::borrow::Cow;
use std::ffi::{CStr, CString, c_char};
use std::mem::MaybeUninit;
use std::ops::Deref;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::ptr::{self, NonNull};
use std::time::Duration;

use crate::{Error, Result, sys};

/// Gives a struct of `sys` the default that the library expects: zeros, and its size.
macro_rules! plain {
    ($name:ident $(, $size:ident)?) => {
        impl Default for $name {
            fn default() -> Self {
                // SAFETY: the struct has only numbers and raw pointers.
                let zeros: Self = unsafe { std::mem::zeroed() };
                $(let zeros = Self { $size: std::mem::size_of::<Self>() as u32, ..zeros };)?
                zeros
            }
        }
    };
}

/// Stops the compilation unless a struct of `sys` has the layout that the C compiler gave it.
macro_rules! layout {
    ($name:ident, $bytes:literal $(, $field:ident $offset:literal)*) => {
        const _: () = {
            assert!(std::mem::size_of::<$name>() == $bytes);
            $(assert!(std::mem::offset_of!($name, $field) == $offset);)*
        };
    };
}

/// Calls a function of `sys` with these arguments and a `slipstream_error`, and returns a `Result<()>`.
/// This is an unsafe block: each pointer must be NULL or valid for the call, with the length that is passed for it.
macro_rules! call {
    ($function:ident($($argument:expr),* $(,)?)) => {{
        let mut error = std::mem::MaybeUninit::<$crate::sys::slipstream_error>::uninit();
        // SAFETY: see above.
        let code = unsafe { $crate::sys::$function($($argument,)* error.as_mut_ptr()) };
        // SAFETY: the function has described its result.
        unsafe { $crate::ffi::result_of(code, &error) }
    }};
}

/// # Safety
/// Unless `code` is OK, a function of the library has written `error`. It leaves out the bytes after the message.
pub(crate) unsafe fn result_of(code: i32, error: &MaybeUninit<sys::slipstream_error>) -> Result<()> {
    if code == sys::SLIPSTREAM_OK {
        return Ok(());
    }
    let error = error.as_ptr();
    // SAFETY: this reads only what was written.
    unsafe { Error::check(code, (*error).kafka_error, ptr::addr_of!((*error).message).cast()) }
}

/// Lets a program fail to link or load with an older library, whose structs are shorter than those of `sys`.
pub(crate) fn require_this_release() {
    std::hint::black_box(sys::slipstream_node_open as *const ());
}

/// Something that the library has allocated, and `slipstream_free` ends.
pub(crate) struct Owned<T>(NonNull<T>);

// SAFETY: events, lists and batches are read-only, and any thread may free them. A reader changes only through `&mut`.
unsafe impl<T> Send for Owned<T> {}
// SAFETY: as above.
unsafe impl<T> Sync for Owned<T> {}

impl<T> Owned<T> {
    /// `make` must be a `call!` that returns an allocation through its argument.
    pub(crate) fn new(make: impl FnOnce(*mut *mut T) -> Result<()>) -> Result<Self> {
        Ok(Self::optional(make)?.expect("a call that succeeds returns its result"))
    }

    pub(crate) fn optional(make: impl FnOnce(*mut *mut T) -> Result<()>) -> Result<Option<Self>> {
        let mut made = ptr::null_mut();
        make(&mut made)?;
        Ok(NonNull::new(made).map(Self))
    }

    /// # Safety
    /// The library has given `made` away, and nobody else frees it.
    pub(crate) unsafe fn from_raw(made: *mut T) -> Self {
        Self(NonNull::new(made).expect("a result is not NULL"))
    }

    pub(crate) fn as_ptr(&self) -> *mut T {
        self.0.as_ptr()
    }
}

impl<T> Deref for Owned<T> {
    type Target = T;

    fn deref(&self) -> &T {
        // SAFETY: it is valid until `drop`.
        unsafe { self.0.as_ref() }
    }
}

impl<T> Drop for Owned<T> {
    fn drop(&mut self) {
        // SAFETY: nothing borrows from it any more.
        unsafe { sys::slipstream_free(self.0.as_ptr().cast()) }
    }
}

/// # Safety
/// `first` is NULL, or points to `count` elements that stay as they are for `'a`.
pub(crate) unsafe fn slice<'a, T>(first: *const T, count: usize) -> &'a [T] {
    if first.is_null() {
        return &[];
    }
    // SAFETY: see above.
    unsafe { std::slice::from_raw_parts(first, count) }
}

/// Converts the items of a list.
///
/// # Safety
/// `items` and `count` are those of a list of the library.
pub(crate) unsafe fn convert_all<C, T>(items: *const *const C, count: usize, convert: unsafe fn(&C) -> T) -> Vec<T> {
    // SAFETY: see above.
    unsafe { slice(items, count).iter().map(|&item| convert(&*item)).collect() }
}

/// # Safety
/// `text` ends with NUL, and stays as it is for `'a`.
pub(crate) unsafe fn text<'a>(text: *const c_char) -> Cow<'a, str> {
    // SAFETY: see above.
    unsafe { CStr::from_ptr(text) }.to_string_lossy()
}

/// `name`: of the argument, for the error.
pub(crate) fn c_text(text: impl Into<Vec<u8>>, name: &str) -> Result<CString> {
    CString::new(text).map_err(|_| Error::invalid(format!("{name} has a NUL")))
}

pub(crate) fn c_paths(paths: &[PathBuf]) -> Result<CString> {
    let names: Vec<&[u8]> = paths.iter().map(|path| path.as_os_str().as_bytes()).collect();
    // The library divides the list at commas, and strips each part.
    match names.iter().find(|name| name.is_empty() || name.contains(&b',') || name.trim_ascii() != **name) {
        Some(name) => Err(Error::invalid(format!(
            "log_dirs: '{}' is empty, has a comma, or begins or ends with a space",
            String::from_utf8_lossy(name)
        ))),
        None => c_text(names.join(&b','), "log_dirs"),
    }
}

/// Rounds up, so that a short wait is not taken for none.
pub(crate) fn millis(duration: Duration) -> i32 {
    duration.as_nanos().div_ceil(1_000_000).try_into().unwrap_or(i32::MAX)
}

pub(crate) fn flag_if(condition: bool, flag: u32) -> u32 {
    if condition { flag } else { 0 }
}

/// Returns `None` for the -1 that stands for "unknown" in C.
pub(crate) fn known<T: Default + PartialOrd>(number: T) -> Option<T> {
    (number >= T::default()).then_some(number)
}
