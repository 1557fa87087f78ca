//! A replicated key-value store: three brokers and their controller in one process. Every broker keeps a table. The
//! leader dies, and the next one has all keys that were acknowledged. Function calls stand for the network, and a map
//! for the controller's store.
//!
//!     cargo run --example three_replicas NEW_DIRECTORY

use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::{Duration, Instant};

use slipstream::{
    AppendRequest, Batches, Cluster, ClusterOptions, Event, EventKind, KeyRange, Member, MemberOptions, NewTopic,
    Partition, Record, ReplicasOptions, Table, TableOptions,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;
type Values = BTreeMap<Vec<u8>, Vec<u8>>;

const PATIENCE: Duration = Duration::from_secs(60);

fn partition() -> slipstream::Result<Partition> {
    Partition::new("table", 0)
}

/// Stores all that has changed, and only then tells the brokers.
fn run_controller(cluster: &Cluster, members: &[Arc<Member>]) -> Result<()> {
    let mut store = BTreeMap::new();
    loop {
        for piece in cluster.take_change(Instant::now())? {
            store.insert(piece.number, piece.bytes);
            store = store.split_off(&piece.keep_from);
        }
        for reply in cluster.on_stored(Instant::now())? {
            let _ = members[reply.broker_id as usize].apply(&reply.bytes); // it may be closed
        }
        thread::sleep(Duration::from_millis(10));
    }
}

/// It has one request under way at a time, so it needs no tags.
struct Broker {
    member: Arc<Member>,
    table: Table,
    results: Receiver<Event>,
}

impl Broker {
    /// `elected` gets its id whenever this broker leads.
    fn start(id: i32, directory: &Path, cluster: Arc<Cluster>, elected: Sender<usize>) -> Result<Self> {
        let replicas = ReplicasOptions {
            broker_id: id,
            cluster_id: "example".into(),
            log_dirs: vec![directory.join(id.to_string())],
            listen: "127.0.0.1:0".into(),
            ..Default::default()
        };
        let member = Arc::new(Member::open(&MemberOptions { replicas, ..Default::default() })?);
        let table = Table::open(member.replicas(), &TableOptions { partition: partition()?, ..Default::default() })?;
        let (finished, results) = mpsc::channel();
        let broker = Self { member: member.clone(), table, results };

        // This thread must not wait for anything else: reports are also the heartbeats.
        thread::spawn(move || {
            while let Ok(Some(event)) = member.replicas().poll(None) {
                match event.kind() {
                    EventKind::Report(report) => cluster.on_report(0, report).expect("the report is intact"),
                    EventKind::Change(states) => {
                        if states.iter().any(|state| state.leader == Some(id)) {
                            let _ = elected.send(id as usize);
                        }
                    }
                    EventKind::Notice(notice) => eprintln!("broker {id}: {}", notice.message),
                    _ => drop(finished.send(event)),
                }
            }
        });
        Ok(broker)
    }

    /// Returns once all in-sync replicas, at least two, have the record on their disks.
    fn put(&self, key: &[u8], value: &[u8]) -> Result<()> {
        let batch = Batches::make(&[Record { key: Some(key), value: Some(value), ..Default::default() }], None)?;
        self.member.replicas().append(0, &AppendRequest::new(partition()?), &batch)?;
        match self.results.recv()?.kind() {
            EventKind::Appended { result, .. } => Ok(result?),
            other => Err(format!("unexpected {other:?}").into()),
        }
    }
}

fn main() -> Result<()> {
    let directory = std::env::args_os().nth(1).ok_or("usage: three_replicas NEW_DIRECTORY")?;
    std::fs::create_dir(&directory)?; // the brokers of an earlier run would refuse a controller with an empty store

    let options = ClusterOptions {
        cluster_id: "example".into(),
        session_timeout: Some(Duration::from_secs(3)),
        ..Default::default()
    };
    let cluster = Arc::new(Cluster::load(&options, &[])?);
    let (elected, leaders) = mpsc::channel();
    let start = |id| Broker::start(id, directory.as_ref(), cluster.clone(), elected.clone());
    let brokers = [start(0)?, start(1)?, start(2)?];
    let (controller, members) = (cluster.clone(), brokers.each_ref().map(|broker| broker.member.clone()));
    thread::spawn(move || run_controller(&controller, &members).expect("the controller runs"));

    while cluster.view().brokers()?.len() < brokers.len() {
        thread::sleep(Duration::from_millis(10));
    }
    let settings = [("cleanup.policy".into(), "compact".into())].into(); // a table needs every key's last record
    cluster.create_topic(&NewTopic { name: "table".into(), settings, ..Default::default() })?;

    let first = leaders.recv_timeout(PATIENCE)?;
    let written: Values = (0..100).map(|n| (format!("key {n}").into(), format!("value {n}").into())).collect();
    for (key, value) in &written {
        brokers[first].put(key, value)?;
    }

    brokers[first].member.close()?; // without `leave`: the controller has to notice the silence
    let next = std::iter::from_fn(|| leaders.recv_timeout(PATIENCE).ok())
        .find(|&id| id != first)
        .ok_or("no other broker leads")?;
    println!("broker {first} is gone, and broker {next} leads");
    // A scan on the leader sees every write that was acknowledged before it.
    if Values::from_iter(brokers[next].table.scan(KeyRange::default(), PATIENCE)?) != written {
        return Err("the table has other records than were acknowledged".into());
    }
    println!("{} records were acknowledged, none is lost", written.len());
    Ok(())
}
