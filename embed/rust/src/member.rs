//! One broker of a cluster.

use std::time::Duration;

use crate::ffi::{self, c_text};
use crate::{Replicas, ReplicasOptions, Result, View, sys};

#[derive(Clone, Default)]
pub struct MemberOptions {
    pub replicas: ReplicasOptions,
    /// Any text, for [`BrokerInfo`](crate::BrokerInfo).
    pub client_address: String,
    /// The replicas of a new partition are spread over racks.
    pub rack: String,
    /// `None`: 500 ms.
    pub heartbeat_interval: Option<Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Phase {
    /// Has no roles yet.
    Joining,
    /// Keeps its roles also while no controller responds.
    Active,
    Leaving,
    /// Others lead all that they can: close it.
    Left,
    /// The controller's store has gone back. Has no roles until a controller with the right store responds.
    Refused,
    /// A newer process has its broker id. Has no roles for good.
    Replaced,
    /// Of a later library.
    Unknown,
}

/// Makes the [`Replicas`] of one broker lead, follow and delete what a [`Cluster`](crate::Cluster) decides.
///
/// Take the events of [`replicas`](Self::replicas), and send each [`Report`](crate::EventKind::Report) to the
/// controller. Reports are also the heartbeats, so a broker that takes no events is declared dead.
/// Only opening, closing, dropping, and `leave` with a timeout block.
#[derive(Debug)]
pub struct Member {
    replicas: Replicas,
    view: View,
}

impl Member {
    /// Opens the log dirs and listens.
    pub fn open(options: &MemberOptions) -> Result<Self> {
        let client_address = c_text(&*options.client_address, "client_address")?;
        let rack = c_text(&*options.rack, "rack")?;
        let own = sys::slipstream_member_options {
            heartbeat_interval_ms: options.heartbeat_interval.map_or(0, ffi::millis),
            client_address: client_address.as_ptr(),
            rack: rack.as_ptr(),
            ..Default::default()
        };
        let replicas =
            Replicas::open_with(&options.replicas, |given, handle| call!(slipstream_member_open(given, &own, handle)))?;
        Ok(Self { view: View::new(|view| call!(slipstream_member_view(replicas.handle, view))), replicas })
    }

    /// For events, appends and reads. Leave roles, brokers, epochs, topic settings and quotas to the member.
    pub fn replicas(&self) -> &Replicas {
        &self.replicas
    }

    /// It has the last reply, and may be ahead of the roles of the replicas.
    pub fn view(&self) -> &View {
        &self.view
    }

    /// Takes a reply of the controller, and returns at once. After an error try another controller.
    pub fn apply(&self, reply: &[u8]) -> Result<()> {
        call!(slipstream_member_apply(self.replicas.handle, reply.as_ptr().cast(), reply.len()))
    }

    /// Asks for a report before the next heartbeat. Call it when a new connection is ready.
    pub fn report_now(&self) -> Result<()> {
        call!(slipstream_member_report_now(self.replicas.handle))
    }

    pub fn phase(&self) -> Result<Phase> {
        let mut phase = 0;
        call!(slipstream_member_phase(self.replicas.handle, &mut phase))?;
        Ok(match phase {
            sys::SLIPSTREAM_PHASE_JOINING => Phase::Joining,
            sys::SLIPSTREAM_PHASE_ACTIVE => Phase::Active,
            sys::SLIPSTREAM_PHASE_LEAVING => Phase::Leaving,
            sys::SLIPSTREAM_PHASE_LEFT => Phase::Left,
            sys::SLIPSTREAM_PHASE_REFUSED => Phase::Refused,
            sys::SLIPSTREAM_PHASE_REPLACED => Phase::Replaced,
            _ => Phase::Unknown,
        })
    }

    /// Asks the controller to let others lead, and waits for `Phase::Left`; else `Code::Timeout`. Another thread must
    /// take the events meanwhile. An event loop passes zero, and looks at the phase after each `EventKind::Change`.
    pub fn leave(&self, timeout: Duration) -> Result<()> {
        call!(slipstream_member_leave(self.replicas.handle, ffi::millis(timeout)))
    }

    /// Stops reporting, and closes the logs. Without `leave`, others lead only after the session timeout.
    pub fn close(&self) -> Result<()> {
        self.replicas.close()
    }
}
