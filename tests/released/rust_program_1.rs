//! A program for the crate of fc9cbe7a. This file never changes. tests/bindings builds it with today's crate.
//!
//!     rust_program_1 DIRECTORY BOOTSTRAP-SERVER     copies the topic orders, then leads the copy. Prints what it sees

use std::time::Duration;

use slipstream::{
    controller, AbortedRange, AppendRequest, BatchProducer, Batches, Event, EventKind, Follower, FollowerOptions,
    Found, Header, Marker, OffsetRequest, Partition, ReadRequest, Reader, Record, Replicas, ReplicasOptions, Result,
    Source, Step, Storage,
};

const PATIENCE: Option<Duration> = Some(Duration::from_secs(100));

fn print_records(label: &str, batches: &[u8], aborted: &[AbortedRange]) -> Result<()> {
    let text = |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap()).into_owned();
    let mut reader = Reader::new(batches, 0, aborted)?;
    while let Some(record) = reader.next_record()? {
        println!(
            "{label} {} {}={}, {} headers",
            record.offset,
            text(record.key),
            text(record.value),
            record.headers.len()
        );
    }
    Ok(())
}

fn follow(servers: &str, storage: Storage) -> Result<Follower> {
    Follower::start(&FollowerOptions {
        bootstrap_servers: servers.into(),
        topics: "orders".into(),
        storage,
        ..Default::default()
    })
}

async fn deliver(servers: &str) -> Result<()> {
    let follower =
        follow(servers, Storage::Deliveries { positions: vec![], read_uncommitted: false, buffer_bytes: 0 })?;
    follower.begin_wait_until_caught_up(1, PATIENCE)?;
    let mut events = follower.events()?;
    loop {
        match events.next().await.unwrap()?.kind() {
            EventKind::Delivery(delivery) if delivery.step == Step::Records => {
                print_records("delivered", delivery.batches, &[])?
            }
            EventKind::Done { tag: 1, result, .. } => return result,
            _ => {}
        }
    }
}

fn copy(servers: &str, storage: Storage) -> Result<Source> {
    let follower = follow(servers, storage)?;
    follower.wait_until_caught_up(PATIENCE)?;
    for copy in follower.progress()? {
        println!("copy of {}: {} to {}", copy.partition, copy.log_start, copy.log_end);
        print_records("copied", &follower.read(&copy.partition, 0, 1 << 20)?, &[])?;
    }
    let source = follower.describe_source()?;
    follower.close()?;
    Ok(source)
}

fn next_result(broker: &Replicas) -> Result<Event> {
    loop {
        let event = broker.poll(PATIENCE)?.expect("no event");
        match event.kind() {
            EventKind::TransactionCheck(check) => broker.answer(check.id, 0)?,
            EventKind::Appended { .. }
            | EventKind::MarkerWritten { .. }
            | EventKind::Fetched { .. }
            | EventKind::Done { .. } => return Ok(event),
            _ => {}
        }
    }
}

fn write(broker: &Replicas, partition: Partition, id: i64, value: &str, commit: bool) -> Result<()> {
    let headers = vec![Header { key: b"trace", value: None }];
    let record = Record { key: Some(b"a"), value: Some(value.as_bytes()), headers, ..Default::default() };
    let batch = Batches::make(&[record], Some(BatchProducer { id, is_transactional: true, ..Default::default() }))?;
    broker.append(2, &AppendRequest { transactional_id: Some("shop"), ..AppendRequest::new(partition) }, &batch)?;
    if let EventKind::Appended { tag: 2, result: Ok(()), appended } = next_result(broker)?.kind() {
        println!("appended at {:?}", appended.offset);
    }

    broker.write_marker(3, &Marker { partition, producer_id: id, commit, ..Default::default() })?;
    assert!(matches!(next_result(broker)?.kind(), EventKind::MarkerWritten { tag: 3, result: Ok(()) }));
    Ok(())
}

fn read(broker: &Replicas, partition: Partition) -> Result<()> {
    broker.read(4, &ReadRequest { read_committed: true, ..ReadRequest::new(partition, 0) })?;
    if let EventKind::Fetched { tag: 4, result: Ok(()), fetched } = next_result(broker)?.kind() {
        print_records("fetched", fetched.batches, fetched.aborted)?;
    }

    broker.delete_records(&partition, 1)?;
    let earliest = OffsetRequest { partition, timestamp: OffsetRequest::EARLIEST, ..Default::default() };
    println!("log start {}", broker.list_offset(&earliest)?.offset);
    broker.begin_list(5)?;
    if let EventKind::Done { tag: 5, found: Found::Replicas(all), .. } = next_result(broker)?.kind() {
        println!("{:?} with isr {:?}, end {}", all[0].role, all[0].state.isr, all[0].log_end);
    }
    Ok(())
}

fn decide(partition: Partition) -> Result<()> {
    let created = controller::create(partition, [7; 16], &[1, 2], &[1, 2])?.unwrap();
    let moved = controller::move_leader(&created, 2, &[1, 2])?.unwrap();
    let failed_over = controller::broker_died(&moved, 2, &[1])?.unwrap();
    println!("leaders {:?}", [created.leader, moved.leader, failed_over.leader]);
    Ok(())
}

fn main() -> Result<()> {
    let words: Vec<String> = std::env::args().collect();
    let orders = Partition::new("orders", 0)?;
    decide(orders)?;
    tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap().block_on(deliver(&words[2]))?;

    let options = ReplicasOptions {
        broker_id: 1,
        cluster_id: "released".into(),
        log_dirs: vec![words[1].clone().into()],
        listen: "127.0.0.1:0".into(),
        with_transactions: true,
        ..Default::default()
    };
    let source = copy(&words[2], Storage::LogDirs(options.log_dirs.clone()))?;
    Replicas::adopt_copy(&options, &source.cluster_id)?;

    let broker = Replicas::open(&options)?;
    broker.configure(&source.topics[0].name, &source.topics[0].properties)?;
    let state = controller::create_from_copy(&broker.stored()?[0], &[1])?.unwrap();
    broker.apply(&state)?;
    write(&broker, orders, 1, "aborted", false)?;
    write(&broker, orders, 2, "committed", true)?;
    read(&broker, orders)?;

    broker.remove(&state)?;
    println!("after its removal: {:?}", broker.apply(&state).unwrap_err().code);
    broker.close()
}
