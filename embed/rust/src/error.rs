use std::ffi::c_char;
use std::fmt;

use crate::{ffi, sys};

pub type Result<T> = std::result::Result<T, Error>;

/// What kind of failure an [`Error`] is. `<slipstream/c/base.h>` explains each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Code {
    InvalidArgument,
    Unavailable,
    Refused,
    NotFound,
    NotLeader,
    Stale,
    NotEnoughReplicas,
    OutOfRange,
    Timeout,
    Closed,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    pub code: Code,
    /// The error code that a broker sends for this, such as 45 for OUT_OF_ORDER_SEQUENCE_NUMBER.
    pub kafka_error: i16,
    /// One line that says what is wrong, where, and what to do.
    pub message: String,
}

impl Error {
    pub(crate) fn invalid(message: String) -> Self {
        const INVALID_REQUEST: i16 = 42;
        Self { code: Code::InvalidArgument, kafka_error: INVALID_REQUEST, message }
    }

    /// # Safety
    /// `message` ends with NUL.
    pub(crate) unsafe fn check(code: i32, kafka_error: i32, message: *const c_char) -> Result<()> {
        let code = match code {
            sys::SLIPSTREAM_OK => return Ok(()),
            sys::SLIPSTREAM_INVALID_ARGUMENT => Code::InvalidArgument,
            sys::SLIPSTREAM_UNAVAILABLE => Code::Unavailable,
            sys::SLIPSTREAM_REFUSED => Code::Refused,
            sys::SLIPSTREAM_NOT_FOUND => Code::NotFound,
            sys::SLIPSTREAM_NOT_LEADER => Code::NotLeader,
            sys::SLIPSTREAM_STALE => Code::Stale,
            sys::SLIPSTREAM_NOT_ENOUGH_REPLICAS => Code::NotEnoughReplicas,
            sys::SLIPSTREAM_OUT_OF_RANGE => Code::OutOfRange,
            sys::SLIPSTREAM_TIMEOUT => Code::Timeout,
            sys::SLIPSTREAM_CLOSED => Code::Closed,
            _ => Code::Failed,
        };
        // SAFETY: see above.
        Err(Self { code, kafka_error: kafka_error as i16, message: unsafe { ffi::text(message) }.into_owned() })
    }
}

impl fmt::Display for Error {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.message)
    }
}

impl std::error::Error for Error {}
