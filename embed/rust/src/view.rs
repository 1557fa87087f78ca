//! The brokers, topics and partitions of a cluster.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::ptr;

use crate::ffi::{self, Owned, c_text};
use crate::states::ids_from_c;
use crate::{Partition, Result, State, TopicId, sys};

/// Of a report or a reply. A transport should refuse longer ones before it reads them.
pub const MESSAGE_BYTES_MAX: usize = sys::SLIPSTREAM_MESSAGE_BYTES_MAX;

/// Of a topic, by Kafka's names, such as "retention.ms".
pub type Settings = BTreeMap<String, String>;

/// The newest process that has registered under a broker id.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BrokerInfo {
    pub id: i32,
    pub epoch: i64,
    /// Where followers fetch.
    pub address: String,
    pub client_address: String,
    pub rack: String,
    pub is_alive: bool,
    /// Alive, and about to stop.
    pub is_leaving: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PartitionInfo {
    pub state: State,
    /// Replicas whose broker is dead.
    pub offline: Vec<i32>,
    /// This and the next have replicas while a reassignment is under way.
    pub adding: Vec<i32>,
    pub removing: Vec<i32>,
    /// Replicas with damage, or whose table does not serve yet.
    pub unfit: Vec<i32>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TopicInfo {
    pub name: String,
    pub id: TopicId,
    /// Those that were set for it.
    pub settings: Settings,
    /// Also the defaults of all others.
    pub effective_settings: Settings,
    /// By index.
    pub partitions: Vec<PartitionInfo>,
}

/// Describes what the controller has stored, and never blocks. A [`Cluster`](super::Cluster) and a
/// [`Member`](super::Member) each lend one.
#[derive(Debug)]
pub struct View(*const sys::slipstream_view);

// SAFETY: any thread may call the library with a view, and its owner only lends it.
unsafe impl Send for View {}
// SAFETY: as above.
unsafe impl Sync for View {}

impl View {
    /// `get` must be a `call!` that returns the view of the handle beside which the result is kept.
    pub(crate) fn new(get: impl FnOnce(&mut *const sys::slipstream_view) -> Result<()>) -> Self {
        let mut view = ptr::null();
        get(&mut view).expect("a new handle has a view");
        Self(view)
    }

    /// Grows with each stored change; 0: nothing is known yet.
    pub fn version(&self) -> Result<i64> {
        let mut version = 0;
        call!(slipstream_view_version(self.0, &mut version)).map(|()| version)
    }

    /// Returns all brokers that have ever registered, by id.
    pub fn brokers(&self) -> Result<Vec<BrokerInfo>> {
        let list = Owned::new(|list| call!(slipstream_view_brokers(self.0, list)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe { ffi::convert_all(list.items, list.count, broker_from_c) })
    }

    /// Returns the names of all topics, sorted.
    pub fn topics(&self) -> Result<Vec<String>> {
        Owned::new(|list| call!(slipstream_view_topics(self.0, list))).map(texts_from_c)
    }

    /// Fails with `Code::NotFound` if the topic does not exist, or is being deleted.
    pub fn describe_topic(&self, name: &str) -> Result<TopicInfo> {
        let c_name = c_text(name, "name")?;
        let topic = Owned::new(|topic| call!(slipstream_view_describe_topic(self.0, c_name.as_ptr(), topic)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe {
            TopicInfo {
                name: name.to_owned(),
                id: topic.id,
                settings: settings_from_c(topic.settings, topic.setting_count),
                effective_settings: settings_from_c(topic.effective_settings, topic.effective_setting_count),
                partitions: ffi::convert_all(topic.partitions, topic.partition_count, partition_from_c),
            }
        })
    }

    pub fn describe_partition(&self, partition: &Partition) -> Result<PartitionInfo> {
        let info = Owned::new(|info| call!(slipstream_view_describe_partition(self.0, &partition.0, info)))?;
        // SAFETY: it comes from the library.
        Ok(unsafe { partition_from_c(&info) })
    }
}

/// The pointers in the settings are valid during the call of `take`.
pub(crate) fn with_c_settings(
    settings: &Settings,
    take: impl FnOnce(&[sys::slipstream_setting]) -> Result<()>,
) -> Result<()> {
    let texts: Vec<(CString, CString)> = settings
        .iter()
        .map(|(name, value)| Ok((c_text(&**name, "a setting's name")?, c_text(&**value, name)?)))
        .collect::<Result<_>>()?;
    let pointers =
        texts.iter().map(|(name, value)| sys::slipstream_setting { name: name.as_ptr(), value: value.as_ptr() });
    take(&pointers.collect::<Vec<_>>())
}

pub(crate) fn texts_from_c(list: Owned<sys::slipstream_text_list>) -> Vec<String> {
    // SAFETY: the list owns its texts.
    unsafe { ffi::slice(list.items, list.count).iter().map(|&text| ffi::text(text).into_owned()).collect() }
}

// The functions below take parts of a result of the library.

unsafe fn settings_from_c(first: *const sys::slipstream_setting, count: usize) -> Settings {
    // SAFETY: they live as long as the result.
    unsafe {
        ffi::slice(first, count).iter().map(|one| (ffi::text(one.name).into(), ffi::text(one.value).into())).collect()
    }
}

unsafe fn broker_from_c(broker: &sys::slipstream_broker) -> BrokerInfo {
    // SAFETY: the texts live as long as the result.
    let text = |text| unsafe { ffi::text(text) }.into_owned();
    BrokerInfo {
        id: broker.id,
        epoch: broker.epoch,
        address: text(broker.address),
        client_address: text(broker.client_address),
        rack: text(broker.rack),
        is_alive: broker.is_alive != 0,
        is_leaving: broker.is_leaving != 0,
    }
}

unsafe fn partition_from_c(info: &sys::slipstream_partition_info) -> PartitionInfo {
    PartitionInfo {
        // SAFETY: it lives as long as the result.
        state: State::from_c(unsafe { &*info.state }),
        offline: ids_from_c(&info.offline),
        adding: ids_from_c(&info.adding),
        removing: ids_from_c(&info.removing),
        unfit: ids_from_c(&info.unfit),
    }
}
