//! One node of a replicated service. `<slipstream/node.h>` has more.

use std::ffi::CString;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::Duration;
use std::{fmt, ptr};

use crate::cluster::{adopt_with, with_c_changes, with_c_topic};
use crate::ffi::{self, Owned, c_text};
use crate::node_events::Calls;
use crate::states::ids_to_c;
use crate::table::value_of;
use crate::{
    Adopted, Adoption, Election, Error, NewTopic, Notice, Partition, Reader, Record, Replicas, Result, View, sys,
};

/// PEM files. A new connection uses what they hold then.
#[derive(Clone, Debug, Default)]
pub struct Tls {
    pub ca: PathBuf,
    pub certificate: PathBuf,
    pub key: PathBuf,
}

/// Where the controller's state is, so that any node can be the controller.
#[derive(Clone, Default)]
pub struct Etcd {
    /// Of its members, such as `https://etcd-1:2379`.
    pub urls: Vec<String>,
    pub tls: Tls,
    pub user: String,
    pub password: String,
}

type OnNotice = Arc<dyn Fn(&Notice) + Send + Sync>;

/// With neither `etcd` nor `controller` the node is a cluster of one.
#[derive(Clone, Default)]
pub struct NodeOptions {
    pub id: i32,
    pub directory: PathBuf,
    /// "HOST:PORT", where the other nodes reach this one.
    pub listen: String,
    /// Without it, `listen` must be on loopback, or the properties must have `security.protocol=PLAINTEXT`.
    pub tls: Tls,
    pub etcd: Etcd,
    /// "ID@HOST:PORT" of the one node that keeps the controller's state in its directory.
    pub controller: String,
    /// Clusters that share an etcd need different ones. Empty: "slipstream".
    pub cluster_id: String,
    /// The text of a properties file.
    pub properties: String,
    pub client_address: String,
    pub rack: String,
    /// For tables that exceed memory.
    pub on_rocksdb: bool,
    /// Of all tables on RocksDB. `None`: 64 MiB.
    pub cache_bytes: Option<usize>,
    /// A node that is silent for longer is dead. `None`: 6 seconds.
    pub session_timeout: Option<Duration>,
    /// How long each call tries. `None`: 30 seconds.
    pub call_timeout: Option<Duration>,
    /// Runs on the node's thread, and must neither wait nor panic. `None`: warnings and errors go to stderr.
    pub on_notice: Option<OnNotice>,
    /// You serve Kafka's protocol from [`Node::replicas`], and take their events.
    pub with_replicas: bool,
}

impl NodeOptions {
    fn pass(&self, function: impl FnOnce(&sys::slipstream_node_options) -> Result<()>) -> Result<()> {
        let mut kept = Vec::<CString>::new();
        let mut text = |bytes: &[u8]| Ok::<_, Error>(kept.push_mut(c_text(bytes, "an option")?).as_ptr());
        let [tls, etcd_tls] = [&self.tls, &self.etcd.tls].map(|files| {
            let [ca, certificate, key] =
                [&files.ca, &files.certificate, &files.key].map(|path| text(path.as_os_str().as_bytes()));
            Ok::<_, Error>(sys::slipstream_tls { ca: ca?, certificate: certificate?, key: key? })
        });
        function(&sys::slipstream_node_options {
            flags: ffi::flag_if(self.on_rocksdb, sys::SLIPSTREAM_ON_ROCKSDB)
                | ffi::flag_if(self.on_notice.is_some(), sys::SLIPSTREAM_WITH_NOTICES)
                | ffi::flag_if(self.with_replicas, sys::SLIPSTREAM_WITH_REPLICAS),
            id: self.id,
            session_timeout_ms: self.session_timeout.map_or(0, ffi::millis),
            directory: text(self.directory.as_os_str().as_bytes())?,
            listen: text(self.listen.as_bytes())?,
            tls: tls?,
            etcd: text(self.etcd.urls.join(",").as_bytes())?,
            etcd_tls: etcd_tls?,
            etcd_user: text(self.etcd.user.as_bytes())?,
            etcd_password: text(self.etcd.password.as_bytes())?,
            controller: text(self.controller.as_bytes())?,
            cluster_id: text(self.cluster_id.as_bytes())?,
            properties: text(self.properties.as_bytes())?,
            client_address: text(self.client_address.as_bytes())?,
            rack: text(self.rack.as_bytes())?,
            cache_bytes: self.cache_bytes.unwrap_or(0),
            ..Default::default()
        })
    }
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Health {
    /// This node has joined, and all partitions take writes.
    pub is_ready: bool,
    /// Any one node may stop now.
    pub may_restart: bool,
    /// `None`: none replies.
    pub controller: Option<i32>,
    /// The node whose loss would stop all failovers. `None`: the controller's state is in etcd.
    pub essential_node: Option<i32>,
    pub problems: Vec<String>,
}

/// Every call works on every node. Reads and writes are futures for any runtime; dropping one does not stop its call.
/// The other functions block, and so does dropping the node, which closes it.
///
/// After [`Code::Timeout`](crate::Code::Timeout) a write may be stored, now or later, but once at most. After any
/// other error it is not stored.
pub struct Node {
    pub(crate) handle: *mut sys::slipstream_node,
    pub(crate) calls: Arc<Calls>,
    pub(crate) timeout: i32,
    view: View,
    replicas: Option<Replicas>,
    poller: Option<JoinHandle<()>>,
}

// SAFETY: several threads may call the library with the same handle, and only `drop` frees it.
unsafe impl Send for Node {}
// SAFETY: as above.
unsafe impl Sync for Node {}

impl Node {
    /// Opens the directory, and listens. Does not wait for other nodes.
    pub fn open(options: &NodeOptions) -> Result<Self> {
        let mut handle = ptr::null_mut();
        options.pass(|given| call!(slipstream_node_open(given, &mut handle)))?;
        let calls = Arc::<Calls>::default();
        let (served, address, on_notice) = (calls.clone(), handle.expose_provenance(), options.on_notice.clone());
        let poller =
            thread::spawn(move || served.serve(ptr::with_exposed_provenance_mut(address), on_notice.as_deref()));
        let mut node = Self {
            handle,
            calls,
            timeout: options.call_timeout.map_or(0, |timeout| ffi::millis(timeout).max(1)),
            view: View::new(|view| call!(slipstream_node_view(handle, view))),
            replicas: None,
            poller: Some(poller),
        };
        if options.with_replicas {
            let mut replicas = ptr::null_mut();
            call!(slipstream_node_replicas(handle, &mut replicas))?;
            node.replicas = Some(Replicas::of_handle(replicas)?);
        }
        Ok(node)
    }

    /// For a server that appends and reads its clients' batches itself, as on a [`Member`](crate::Member) that has
    /// `with_transactions` and `with_readable`. Append nothing there to a table that `update` changes.
    /// `None`: the options lack `with_replicas`.
    pub fn replicas(&self) -> Option<&Replicas> {
        self.replicas.as_ref()
    }

    /// Copies the controller's state from `directory` into `etcd`. Call it while that node is stopped.
    pub fn move_to_etcd(options: &NodeOptions) -> Result<()> {
        options.pass(|given| call!(slipstream_node_move_to_etcd(given)))
    }

    /// Lets other nodes lead, and closes everything. Calls that still wait after 2 seconds fail.
    pub fn close(&self) -> Result<()> {
        call!(slipstream_node_close(self.handle))
    }

    /// Creates a topic of one partition unless it exists, and waits until it has a leader. It gets three replicas, so
    /// this waits for three nodes; in a cluster of one it gets one.
    pub fn create_log(&self, name: &str) -> Result<Partition> {
        let text = c_text(name, "name")?;
        call!(slipstream_node_create_log(self.handle, text.as_ptr(), self.timeout))?;
        Partition::new(name, 0)
    }

    /// Does the same for a topic with `cleanup.policy=compact`.
    pub fn create_table(&self, name: &str) -> Result<Partition> {
        let text = c_text(name, "name")?;
        call!(slipstream_node_create_table(self.handle, text.as_ptr(), self.timeout))?;
        Partition::new(name, 0)
    }

    /// Stores a record, and gives its offset. The call begins before this returns, so records keep the order of the calls.
    pub fn append<'a>(&'a self, partition: &Partition, record: &Record) -> impl Future<Output = Result<i64>> + use<'a> {
        let call = self.calls.begin(|tag| {
            let headers = record.headers_to_c();
            let record = record.to_c(&headers)?;
            call!(slipstream_node_begin_append(self.handle, tag, &partition.0, &record, self.timeout))
        });
        // SAFETY: the event of an append has `appended`.
        async { call.await.map(|event| unsafe { (*event.appended).offset }) }
    }

    /// Passes about 1 MiB of committed records from `offset` on to `visit`, and gives the offset to read next. If there
    /// are none, it waits for one, for at most `wait`.
    pub async fn read(
        &self,
        partition: &Partition,
        offset: i64,
        wait: Duration,
        mut visit: impl FnMut(Record),
    ) -> Result<i64> {
        let begin = |tag| {
            call!(slipstream_node_begin_read(self.handle, tag, &partition.0, offset, ffi::millis(wait), self.timeout))
        };
        let event = self.calls.begin(begin).await?;
        // SAFETY: the event of a read has `batches`, which live as long as it does.
        let (bytes, next) =
            unsafe { (ffi::slice((*event.batches).bytes, (*event.batches).length), (*event.batches).next_offset) };
        let mut reader = Reader::new(bytes, offset, &[])?;
        while let Some(record) = reader.next_record()? {
            visit(record);
        }
        Ok(next)
    }

    pub fn health(&self) -> Result<Health> {
        let health = Owned::new(|health| call!(slipstream_node_health(self.handle, health)))?;
        // SAFETY: it comes from the library.
        let problems = unsafe {
            ffi::slice(health.problems, health.problem_count as usize).iter().map(|&text| ffi::text(text).into_owned())
        };
        Ok(Health {
            is_ready: health.is_ready != 0,
            may_restart: health.may_restart != 0,
            controller: ffi::known(health.controller),
            essential_node: ffi::known(health.essential_node),
            problems: problems.collect(),
        })
    }

    /// Returns Prometheus' text format.
    pub fn metrics(&self) -> Result<String> {
        let text = value_of(|text| call!(slipstream_node_metrics(self.handle, text)))?;
        Ok(String::from_utf8_lossy(&text.unwrap_or_default()).into_owned())
    }

    pub fn view(&self) -> &View {
        &self.view
    }
}

/// These return once the change is stored. [`Cluster`](crate::Cluster) explains their arguments.
impl Node {
    pub fn create_topic(&self, topic: &NewTopic) -> Result<()> {
        with_c_topic(topic, |topic| call!(slipstream_node_create_topic(self.handle, topic, self.timeout)))
    }

    pub fn alter_topic(&self, topic: &str, changes: &[(&str, Option<&str>)]) -> Result<()> {
        with_c_changes(topic, changes, |topic, all| {
            call!(slipstream_node_alter_topic(self.handle, topic, all.as_ptr(), all.len(), self.timeout))
        })
    }

    pub fn widen_topic(&self, topic: &str, partitions: i32) -> Result<()> {
        let topic = c_text(topic, "topic")?;
        call!(slipstream_node_widen_topic(self.handle, topic.as_ptr(), partitions, self.timeout))
    }

    pub fn delete_topic(&self, topic: &str) -> Result<()> {
        let topic = c_text(topic, "topic")?;
        call!(slipstream_node_delete_topic(self.handle, topic.as_ptr(), self.timeout))
    }

    pub fn reassign(&self, partition: &Partition, replicas: &[i32], throttle: Option<i64>) -> Result<()> {
        let replicas = ids_to_c(replicas)?;
        call!(slipstream_node_reassign(self.handle, &partition.0, &replicas, throttle.unwrap_or(-1), self.timeout))
    }

    pub fn elect(&self, partition: &Partition, election: Election) -> Result<()> {
        call!(slipstream_node_elect(self.handle, &partition.0, election.to_c(), self.timeout))
    }

    /// Afterwards give each table `cleanup.policy=compact` again.
    pub fn adopt(&self, adoption: &Adoption) -> Result<Vec<Adopted>> {
        adopt_with(adoption, |given, list| call!(slipstream_node_adopt(self.handle, given, self.timeout, list)))
    }

    /// Moves all replicas of a node, dead or alive, to another one, and waits until they are there. After `timeout` the
    /// move continues: call it again to wait.
    pub fn replace(&self, old_id: i32, new_id: i32, timeout: Duration) -> Result<()> {
        call!(slipstream_node_replace(self.handle, old_id, new_id, ffi::millis(timeout).max(1)))
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Node").finish_non_exhaustive()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.close();
        self.replicas = None; // while their handle exists
        // A waker may drop the last owner on the poller's own thread, which still uses the handle. That leaks it.
        if let Some(poller) = self.poller.take_if(|poller| poller.thread().id() != thread::current().id()) {
            let _ = poller.join();
            // SAFETY: no other call runs, and none follows.
            unsafe { sys::slipstream_node_free(self.handle) }
        }
    }
}
