//! A controller or a member in Rust, which sets nothing. clusters.py describes its arguments and its lines.

use std::time::Instant;
use std::{env, io, process, thread};

use slipstream::{
    AppendRequest, BatchProducer, Batches, Cluster, ClusterOptions, Election, EventKind, Fetched, Marker, Member,
    MemberOptions, NewTopic, OffsetRequest, Partition, ReadRequest, Reader, Record, Replicas, ReplicasOptions, Result,
};

const CLUSTER_ID: &str = "promises";
const STORE: i32 = -1;
const PRODUCER_ID: i64 = 7;

/// Yields a tag, a command and an argument; or "message", a broker id and the bytes.
fn lines() -> impl Iterator<Item = [String; 3]> {
    io::stdin().lines().map_while(io::Result::ok).map(|line| {
        let mut words = line.split(' ');
        [(); 3].map(|()| words.next().unwrap_or_default().to_owned())
    })
}

fn warn(result: Result<()>) {
    if let Err(error) = result {
        eprintln!("{error}");
    }
}

fn respond(tag: impl std::fmt::Display, fields: Result<String>) {
    match fields {
        Ok(fields) => println!("{tag} ok error=0 {fields}"),
        Err(error) => {
            eprintln!("{error}");
            println!("{tag} ok error={}", error.kafka_error);
        }
    }
}

fn no_fields((): ()) -> String {
    String::new()
}

fn send(broker: i32, bytes: &[u8]) {
    let hex: Vec<_> = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    println!("message {broker} {}", hex.concat());
}

fn from_hex(hex: &str) -> Vec<u8> {
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
}

fn describe(cluster: &Cluster, orders: &Partition) -> Result<String> {
    let found = cluster.view().describe_partition(orders)?;
    let [replicas, isr, offline] = [found.state.replicas, found.state.isr, found.offline]
        .map(|ids| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(","));
    Ok(format!("leader={} replicas={replicas} isr={isr} offline={offline}", found.state.leader.unwrap_or(-1)))
}

fn run_controller(orders: Partition, pieces: &[String]) -> Result<()> {
    let stored: Vec<_> = pieces.iter().map(|piece| from_hex(piece)).collect();
    let cluster = Cluster::load(&ClusterOptions { cluster_id: CLUSTER_ID.into(), ..Default::default() }, &stored)?;
    let topic = NewTopic { name: orders.topic().into(), ..Default::default() };

    for [tag, command, argument] in lines() {
        match (&*tag, &*command) {
            ("message", _) => warn(cluster.on_report(0, &from_hex(&argument))),
            (_, "create") => respond(tag, cluster.create_topic(&topic).map(no_fields)),
            (_, "elect") => respond(tag, cluster.elect(&orders, Election::Unclean).map(no_fields)),
            (_, "describe") => respond(tag, describe(&cluster, &orders)),
            _ => {}
        }

        cluster.take_change(Instant::now())?.iter().for_each(|piece| send(STORE, &piece.bytes));
        cluster.on_stored(Instant::now())?.iter().for_each(|reply| send(reply.broker_id, &reply.bytes));
        cluster.take_notices()?.iter().for_each(|notice| eprintln!("{notice}"));
    }
    Ok(())
}

/// For an earlier release. Where `Fetched` has its own `records`, the compiler takes that.
#[allow(dead_code)]
trait Records {
    fn records(&self) -> Result<Reader<'_>>;
}

impl Records for Fetched<'_> {
    fn records(&self) -> Result<Reader<'_>> {
        Reader::new(self.batches, 0, self.aborted)
    }
}

fn keys_of(fetched: &Fetched) -> Result<String> {
    let (mut reader, mut keys) = (fetched.records()?, Vec::new());
    while let Some(record) = reader.next_record()? {
        keys.push(String::from_utf8_lossy(record.key.unwrap_or_default()).into_owned());
    }
    Ok(format!("keys={}", keys.join(",")))
}

fn take_events(id: i32, replicas: &Replicas) -> Result<()> {
    loop {
        let Some(event) = replicas.poll(None)? else { continue };
        match event.kind() {
            EventKind::Report(report) => send(id, report),
            EventKind::Notice(notice) => eprintln!("{}", notice.message),
            EventKind::TransactionCheck(check) => replicas.answer(check.id, 0)?,
            EventKind::Appended { tag, result, appended } => {
                respond(tag, result.map(|()| format!("offset={}", appended.offset.unwrap_or(-1))));
            }
            EventKind::Fetched { tag, result, fetched } => respond(tag, result.and_then(|()| keys_of(&fetched))),
            EventKind::MarkerWritten { tag, result } => respond(tag, result.map(no_fields)),
            _ => {}
        }
    }
}

fn execute(replicas: &Replicas, partition: Partition, tag: u64, command: &str, key: &str) -> Result<()> {
    let records = [Record { key: Some(key.as_bytes()), ..Default::default() }];
    match command {
        "append" => replicas.append(tag, &AppendRequest::new(partition), &Batches::make(&records, None)?),
        "begin" => {
            let producer = BatchProducer { id: PRODUCER_ID, is_transactional: true, ..Default::default() };
            let request = AppendRequest { transactional_id: Some("transaction"), ..AppendRequest::new(partition) };
            replicas.append(tag, &request, &Batches::make(&records, Some(producer))?)
        }
        "abort" => replicas.write_marker(tag, &Marker { partition, producer_id: PRODUCER_ID, ..Default::default() }),
        "read" => replicas.read(tag, &ReadRequest::new(partition, 0)),
        "latest" => {
            let request = OffsetRequest { partition, timestamp: OffsetRequest::LATEST, ..Default::default() };
            respond(tag, replicas.list_offset(&request).map(|listed| format!("offset={}", listed.offset)));
            Ok(())
        }
        _ => panic!("unknown command {command}"),
    }
}

fn run_member(orders: Partition, id: i32, log_dir: &str, address: &str) -> Result<()> {
    let replicas = ReplicasOptions {
        broker_id: id,
        cluster_id: CLUSTER_ID.into(),
        log_dirs: vec![log_dir.into()],
        listen: address.into(),
        with_transactions: true,
        ..Default::default()
    };
    let member = Member::open(&MemberOptions { replicas, ..Default::default() })?;

    thread::scope(|scope| {
        scope.spawn(|| warn(take_events(id, member.replicas())));
        for [tag, command, argument] in lines() {
            warn(match tag.parse() {
                Ok(tag) => execute(member.replicas(), orders, tag, &command, &argument),
                Err(_) => member.apply(&from_hex(&argument)),
            });
        }
        process::exit(0)
    })
}

fn main() -> Result<()> {
    let arguments: Vec<_> = env::args().skip(1).collect();
    let orders = Partition::new("orders", 0)?;
    match arguments[0].parse() {
        Ok(id) => run_member(orders, id, &arguments[1], &arguments[2]),
        Err(_) => run_controller(orders, &arguments[1..]),
    }
}
