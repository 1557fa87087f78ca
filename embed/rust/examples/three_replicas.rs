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
    AppendRequest, Batches, Cluster, ClusterOptions, Code, Event, EventKind, Fetched, Member, MemberOptions, NewTopic,
    ReadRequest, Reader, Record, ReplicasOptions, State, TopicId,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;
type Values = BTreeMap<Vec<u8>, Vec<u8>>;

const PATIENCE: Duration = Duration::from_secs(60);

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

/// The last value of each key below `next_offset`.
#[derive(Default)]
struct Table {
    values: Values,
    topic_id: Option<TopicId>,
    next_offset: i64,
    last_epoch: Option<i32>,
}

impl Table {
    fn apply(&mut self, fetched: &Fetched) -> Result<()> {
        let mut reader = Reader::new(fetched.batches, self.next_offset, fetched.aborted)?;
        while let Some(record) = reader.next_record()? {
            let key = record.key.unwrap_or_default();
            match record.value {
                Some(value) => self.values.insert(key.to_vec(), value.to_vec()),
                None => self.values.remove(key),
            };
        }

        let mut batches = fetched.batches;
        while !batches.is_empty() {
            let length = u32::from_be_bytes(batches[8..12].try_into()?);
            self.last_epoch = Some(i32::from_be_bytes(batches[12..16].try_into()?));
            batches = &batches[12 + length as usize..];
        }
        self.next_offset = fetched.next_offset;
        Ok(())
    }
}

/// It has one request under way at a time, so it needs no tags.
struct Broker {
    member: Arc<Member>,
    results: Receiver<Event>,
}

impl Broker {
    /// `elected` gets each state in which this broker leads.
    fn start(id: i32, directory: &Path, cluster: Arc<Cluster>, elected: Sender<(usize, State)>) -> Result<Self> {
        let replicas = ReplicasOptions {
            broker_id: id,
            cluster_id: "example".into(),
            log_dirs: vec![directory.join(id.to_string())],
            listen: "127.0.0.1:0".into(),
            ..Default::default()
        };
        let member = Arc::new(Member::open(&MemberOptions { replicas, ..Default::default() })?);
        let (finished, results) = mpsc::channel();
        let broker = Self { member: member.clone(), results };

        // This thread must not wait for anything else: reports are also the heartbeats.
        thread::spawn(move || {
            while let Ok(Some(event)) = member.replicas().poll(None) {
                match event.kind() {
                    EventKind::Report(report) => cluster.on_report(0, report).expect("the report is intact"),
                    EventKind::Change(states) => {
                        for state in states.into_iter().filter(|state| state.leader == Some(id)) {
                            let _ = elected.send((id as usize, state));
                        }
                    }
                    EventKind::Notice(notice) => eprintln!("broker {id}: {}", notice.message),
                    _ => drop(finished.send(event)),
                }
            }
        });
        Ok(broker)
    }

    /// Returns once all in-sync replicas have the record.
    fn put(&self, state: &State, key: &[u8], value: &[u8]) -> Result<()> {
        let batch = Batches::make(&[Record { key: Some(key), value: Some(value), ..Default::default() }], None)?;
        let request = AppendRequest { leader_epoch: Some(state.leader_epoch), ..AppendRequest::new(state.partition) };
        self.member.replicas().append(0, &request, &batch)?;
        match self.results.recv()?.kind() {
            EventKind::Appended { result, .. } => Ok(result?),
            other => Err(format!("unexpected {other:?}").into()),
        }
    }

    /// Applies the next committed records, on the leader or on a follower. Returns true if this broker leads, and
    /// knows that the table has all acknowledged records.
    fn follow(&self, state: &State, table: &mut Table) -> Result<bool> {
        if table.topic_id != Some(state.topic_id) {
            *table = Table { topic_id: Some(state.topic_id), ..Default::default() };
        }
        let request = ReadRequest {
            topic_id: table.topic_id,
            last_fetched_epoch: table.last_epoch,
            read_committed: true,
            wait: Duration::from_millis(10),
            ..ReadRequest::new(state.partition, table.next_offset)
        };
        self.member.replicas().read(0, &request)?;
        let event = self.results.recv()?;
        let EventKind::Fetched { result, fetched, .. } = event.kind() else {
            return Err(format!("unexpected {event:?}").into());
        };

        match result {
            Ok(()) if fetched.diverging.is_none() => table.apply(&fetched)?,
            Ok(()) => *table = Table::default(),
            Err(error) if error.code == Code::OutOfRange && table.next_offset > 0 => *table = Table::default(),
            Err(error) if matches!(error.code, Code::NotFound | Code::NotLeader | Code::Unavailable) => {}
            Err(error) => return Err(error.into()),
        }
        Ok(fetched.knows_end && table.next_offset >= fetched.high_watermark)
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
    let settings = [("cleanup.policy".into(), "compact".into()), ("min.insync.replicas".into(), "2".into())].into();
    cluster.create_topic(&NewTopic { name: "table".into(), settings, ..Default::default() })?;

    let (first, state) = leaders.recv_timeout(PATIENCE)?;
    let mut tables: [Table; 3] = Default::default();
    let written: Values = (0..100).map(|n| (format!("key {n}").into(), format!("value {n}").into())).collect();
    for (key, value) in &written {
        brokers[first].put(&state, key, value)?;
        // A service does this all the time, on a thread of each broker.
        for (broker, table) in brokers.iter().zip(&mut tables) {
            broker.follow(&state, table)?;
        }
    }

    brokers[first].member.close()?; // without `leave`: the controller has to notice the silence
    let (next, state) = std::iter::from_fn(|| leaders.recv_timeout(PATIENCE).ok())
        .find(|(id, _)| *id != first)
        .ok_or("no other broker leads")?;
    println!("broker {first} is gone, and broker {next} leads");
    while !brokers[next].follow(&state, &mut tables[next])? {}
    if tables[next].values != written {
        return Err("the log has other records than were acknowledged".into());
    }
    println!("{} records were acknowledged, none is lost", written.len());
    Ok(())
}
