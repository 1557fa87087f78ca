//! The safe layer with the real library. `SLIPSTREAM` names the program whose `lead` is the source of followers.

use std::fs::File;
use std::future::Future;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use slipstream::*;

const PATIENCE: Option<Duration> = Some(Duration::from_secs(120));

struct Directory(PathBuf);

impl Directory {
    fn new(name: &str) -> Self {
        Self(std::env::temp_dir().join(format!("slipstream-rust-{}-{name}", std::process::id())))
    }

    fn options(&self, broker_id: i32) -> ReplicasOptions {
        ReplicasOptions {
            broker_id,
            cluster_id: "rust".into(),
            log_dirs: vec![self.0.join(broker_id.to_string())],
            listen: "127.0.0.1:0".into(),
            with_transactions: true,
            ..Default::default()
        }
    }

    /// Returns broker 1, which leads orders-0 alone.
    fn leader(&self) -> Result<Replicas> {
        let broker = Replicas::open(&self.options(1))?;
        broker.apply(&alone())?;
        Ok(broker)
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// `slipstream lead`, with records in two partitions of orders.
struct Lead {
    process: Child,
    address: String,
}

impl Lead {
    fn start(directory: &Directory) -> Self {
        Self::start_with(directory, &["--generate", "orders:2:100K"])
    }

    /// Serves the folder `source` of the directory.
    fn start_with(directory: &Directory, flags: &[&str]) -> Self {
        let program = std::env::var_os("SLIPSTREAM").unwrap_or("../../build/release/slipstream".into());
        let mut command = Command::new(program);
        command.args(["lead", "--listen", "127.0.0.1:0"]).args(flags).arg("--log-dir");
        let process = command.arg(directory.0.join("source")).stdout(Stdio::piped()).spawn().expect("set SLIPSTREAM");
        let mut lead = Self { process, address: String::new() };
        let mut lines = BufReader::new(lead.process.stdout.as_mut().unwrap()).lines();
        let address = lines.find_map(|line| line.unwrap().strip_prefix("listening on ").map(String::from));
        lead.address = address.expect("lead has ended");
        lead
    }

    fn follow(&self, storage: Storage) -> Result<Follower> {
        let bootstrap_servers = self.address.clone();
        Follower::start(&FollowerOptions { bootstrap_servers, topics: "orders".into(), storage, ..Default::default() })
    }
}

impl Drop for Lead {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn orders() -> Partition {
    Partition::new("orders", 0).unwrap()
}

fn alone() -> State {
    controller::create(orders(), [1; 16], &[1], &[1]).unwrap().unwrap()
}

fn batch_of(value: &str, producer: Option<BatchProducer>) -> Batches {
    Batches::make(&[Record { value: Some(value.as_bytes()), ..Default::default() }], producer).unwrap()
}

fn values_of(reader: Result<Reader>) -> Vec<Vec<u8>> {
    let (mut reader, mut values) = (reader.unwrap(), Vec::new());
    while let Some(record) = reader.next_record().unwrap() {
        values.push(record.value.unwrap().to_vec());
    }
    values
}

/// Returns the next event with a tag. Lets every transaction go on.
fn next_result(broker: &Replicas) -> Event {
    loop {
        let event = broker.poll(PATIENCE).unwrap().expect("no event");
        match event.kind() {
            EventKind::TransactionCheck(check) => {
                assert_eq!((*check.partition, &*check.transactional_id), (orders(), "shop"));
                broker.answer(check.id, 0).unwrap();
            }
            EventKind::Notice(_) | EventKind::IsrChange(_) => {}
            _ => return event,
        }
    }
}

fn append(broker: &Replicas, request: &AppendRequest, batch: &[u8]) -> Result<i64> {
    broker.append(7, request, batch)?;
    match next_result(broker).kind() {
        EventKind::Appended { tag: 7, result, appended } => result.map(|()| appended.offset.unwrap()),
        other => panic!("{other:?}"),
    }
}

fn read<T>(broker: &Replicas, request: &ReadRequest, take: impl FnOnce(Fetched) -> T) -> Result<T> {
    broker.read(8, request)?;
    match next_result(broker).kind() {
        EventKind::Fetched { tag: 8, result, fetched } => result.map(|()| take(fetched)),
        other => panic!("{other:?}"),
    }
}

fn code_of<T>(result: Result<T>) -> Option<Code> {
    result.err().map(|error| error.code)
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap().block_on(future)
}

#[test]
fn only_chosen_partitions_are_readable() -> Result<()> {
    let directory = Directory::new("readable");
    let broker = Replicas::open(&ReplicasOptions { with_readable: true, ..directory.options(1) })?;
    let second = Partition::new("orders", 1)?;
    broker.apply(&alone())?;
    broker.apply(&controller::create(second, [1; 16], &[1], &[1])?.unwrap())?;
    broker.choose_readable(&[orders(), second], &[])?;
    broker.choose_readable(&[], &[orders()])?;

    for partition in [orders(), second] {
        broker.append(7, &AppendRequest::new(partition), &batch_of("a", None))?;
    }
    loop {
        if let EventKind::Readable(partitions) = next_result(&broker).kind() {
            assert_eq!(partitions, [second]);
            return Ok(());
        }
    }
}

#[test]
fn crate_has_the_version_of_the_library() {
    assert_eq!(version(), env!("CARGO_PKG_VERSION"));
}

#[test]
fn records_keep_null_apart_from_empty() -> Result<()> {
    let headers = vec![Header { key: b"trace", value: Some(b"") }, Header { key: b"", value: None }];
    let written = [
        Record { offset: 0, timestamp: 1000, key: Some(b""), value: None, headers },
        Record { offset: 1, timestamp: 2000, key: None, value: Some(b"v"), headers: vec![] },
    ];
    let batch = Batches::make(&written, None)?;
    let mut reader = Reader::new(&batch, 0, &[])?;
    for record in written {
        assert_eq!(reader.next_record()?, Some(record));
    }
    assert_eq!(reader.next_record()?, None);
    let mut corrupt = batch.to_vec();
    *corrupt.last_mut().unwrap() ^= 1;
    assert_eq!(code_of(Reader::new(&corrupt, 0, &[])?.next_record()), Some(Code::Failed));
    Ok(())
}

#[test]
fn what_c_cannot_hold_is_an_error() {
    let directory = Directory::new("arguments");
    let open = |log_dir: &str| {
        code_of(Replicas::open(&ReplicasOptions { log_dirs: vec![directory.0.join(log_dir)], ..directory.options(1) }))
    };
    let codes = [
        code_of(Partition::new(&"x".repeat(252), 0)),
        code_of(Partition::new("a\0b", 0)),
        code_of(Batches::make(&[], None)),
        code_of(controller::create(orders(), [1; 16], &[1; 33], &[1])),
        code_of(controller::spread_replicas(&[1], -1, 1, 0)),
        code_of(Follower::start(&FollowerOptions::default())),
        open("a,b"),
        open("a "),
        open("a\0"),
    ];
    assert_eq!(codes, [Some(Code::InvalidArgument); 9]);
}

#[test]
fn controller_decides_on_states() -> Result<()> {
    assert_eq!(
        controller::spread_replicas(&[1, 2, 3], 2, 1, 2)?,
        controller::spread_replicas(&[1, 2, 3], 4, 1, 0)?[2..]
    );
    let state = controller::create(orders(), [1; 16], &[1, 2, 3], &[1, 2])?.unwrap();
    assert_eq!(controller::move_leader(&state, 3, &[1, 2, 3])?, None);
    assert_eq!(controller::move_leader(&state, 2, &[1, 2])?.unwrap().leader, Some(2));
    assert_eq!(controller::reassign_from(&state, &[], &[1, 2, 4], &[1, 2, 4])?.unwrap().replicas.len(), 4);
    let change =
        IsrChange { partition: orders(), isr: vec![1, 2, 3], broker_epochs: vec![5, 5, 5], ..Default::default() };
    let of_other_topic = IsrChange { topic_id: [2; 16], ..change.clone() };
    assert_eq!(controller::accept_isr(&state, &of_other_topic, &[1, 2, 3])?, None);
    for (epoch, isr) in [(5, 3), (6, 2)] {
        let alive = [(1, 5), (2, 5), (3, epoch)].into();
        assert_eq!(controller::accept_isr_with_epochs(&state, &change, &alive)?.unwrap().isr.len(), isr);
    }

    let mut state =
        controller::set_min_isr(&controller::create(orders(), [1; 16], &[1, 2], &[1, 2])?.unwrap(), 2)?.unwrap();
    state = controller::broker_died(&state, 1, &[2])?.unwrap();
    state = controller::broker_died(&state, 2, &[])?.unwrap();
    for (broker, alive) in [(1, &[1][..]), (2, &[1, 2])] {
        state = controller::broker_started(&state, broker, false, alive)?.unwrap_or(state);
    }
    assert!(controller::needs_logs(&state)?);
    let log = |broker_id, log_end| Stored {
        broker_id,
        partition: orders(),
        topic_id: [1; 16],
        log_end,
        epoch_starts: [(0, 0)].into(),
        ..Default::default()
    };
    assert_eq!(controller::elect_most_complete(&state, &[log(1, 3), log(2, 9)], &[1, 2])?.unwrap().leader, Some(2));
    assert_eq!(controller::elect_unclean(&state, &[log(1, 3)], &[1])?.unwrap().leader, Some(1));
    Ok(())
}

#[test]
fn elections_get_high_watermarks_and_the_leaders_log() -> Result<()> {
    let state = State { replicas: vec![1, 2], isr: vec![], leader: None, leader_epoch: 3, ..alone() };
    let empty = Stored { partition: orders(), topic_id: [1; 16], ..Default::default() };
    let first = Stored { broker_id: 1, log_end: 9, epoch_starts: [(0, 0)].into(), ..empty.clone() };
    let second = Stored { broker_id: 2, log_end: 5, epoch_starts: [(0, 0), (1, 4)].into(), ..empty };
    let kept = Stored { high_watermark: 9, epoch_starts: [(0, 0), (2, 9)].into(), ..first.clone() };
    for elect in [controller::elect_most_complete_after, controller::elect_unclean_after] {
        for (leader_log, high_watermark, leader) in [(None, 0, 2), (None, 9, 1), (Some(&kept), 0, 1)] {
            let logs = [Stored { high_watermark, ..first.clone() }, second.clone()];
            assert_eq!(elect(&state, leader_log, &logs, &[1, 2])?.unwrap().leader, Some(leader));
        }
    }
    assert!(!controller::needs_leader_log(&alone())?);
    Ok(())
}

#[test]
fn dead_replica_does_not_block_a_reassignment() -> Result<()> {
    let state = State { replicas: vec![2, 3, 4, 1], isr: vec![1, 2, 4], ..alone() };
    assert_eq!(controller::reassign_from(&state, &[1, 2, 3], &[2, 3, 4], &[1, 2, 4])?.unwrap().replicas, [2, 3, 4]);
    Ok(())
}

#[test]
fn readers_leave_out_an_aborted_transaction() -> Result<()> {
    let directory = Directory::new("transactions");
    let broker = directory.leader()?;
    let request = AppendRequest { transactional_id: Some("shop"), ..AppendRequest::new(orders()) };
    for (id, value, commit) in [(1, "aborted", false), (2, "committed", true)] {
        let offset = append(
            &broker,
            &request,
            &batch_of(value, Some(BatchProducer { id, is_transactional: true, ..Default::default() })),
        )?;
        assert_eq!(broker.producers(&orders())?.last().unwrap().transaction_start, offset);
        broker.write_marker(9, &Marker { partition: orders(), producer_id: id, commit, ..Default::default() })?;
        assert!(matches!(next_result(&broker).kind(), EventKind::MarkerWritten { tag: 9, result: Ok(()) }));
    }
    let values = |request| read(&broker, &request, |fetched| values_of(fetched.records()));
    assert_eq!(values(ReadRequest::new(orders(), 0))?, [b"committed"]);
    assert_eq!(values(ReadRequest { read_committed: false, ..ReadRequest::new(orders(), 0) })?.len(), 2);

    // lead has no transactions, but serves a log that has them.
    broker.close()?;
    std::fs::rename(directory.0.join("1"), directory.0.join("source")).unwrap();
    let source = Lead::start_with(&directory, &[]);
    let follower = source.follow(Storage::LogDirs(vec![directory.0.join("copy")]))?;
    follower.wait_until_caught_up(PATIENCE)?;
    assert_eq!(values_of(follower.read(&orders(), 0, 1 << 20)?.records()), [b"committed"]);
    Ok(())
}

#[test]
fn records_begin_at_the_offset_of_the_read() -> Result<()> {
    let directory = Directory::new("offset");
    let broker = directory.leader()?;
    let records = [b"a", b"b"].map(|value| Record { value: Some(value), ..Default::default() });
    append(&broker, &AppendRequest::new(orders()), &Batches::make(&records, None)?)?;
    assert_eq!(read(&broker, &ReadRequest::new(orders(), 1), |fetched| values_of(fetched.records()))?, [b"b"]);
    Ok(())
}

#[test]
fn fields_of_requests_reach_the_library() -> Result<()> {
    let directory = Directory::new("requests");
    let broker = directory.leader()?;
    let (plain, all) = (AppendRequest::new(orders()), ReadRequest::new(orders(), 0));
    assert_eq!(append(&broker, &plain, &batch_of("a", None))?, 0);
    assert_eq!(append(&broker, &AppendRequest { topic_id: Some([1; 16]), ..plain }, &batch_of("b", None))?, 1);
    assert_eq!(
        append(&broker, &AppendRequest { leader_epoch: Some(3), ..plain }, &batch_of("c", None))
            .unwrap_err()
            .kafka_error,
        75
    );
    assert!(append(&broker, &AppendRequest { topic_id: Some([2; 16]), ..plain }, &batch_of("c", None)).is_err());
    assert!(read(&broker, &ReadRequest { topic_id: Some([2; 16]), ..all }, |_| ()).is_err());
    assert_eq!(read(&broker, &ReadRequest { bytes_max: 0, ..all }, |fetched| values_of(fetched.records()))?, [b"a"]);
    let bytes = read(&broker, &ReadRequest { as_region: true, ..all }, |fetched| {
        let region = fetched.region.unwrap();
        let mut bytes = vec![0; region.length];
        File::from(region.file.try_clone_to_owned().unwrap())
            .read_exact_at(&mut bytes, region.position as u64)
            .unwrap();
        bytes
    })?;
    assert_eq!(values_of(Reader::new(&bytes, 0, &[])), [b"a", b"b"]);

    broker.delete_records(&orders(), 1)?;
    broker.configure_topic("orders", [1; 16], "retention.ms=-1")?;
    assert_eq!(broker.delete_records_confirmed(&orders(), 1, Duration::from_secs(120))?, 1);
    let earliest = OffsetRequest { partition: orders(), timestamp: OffsetRequest::EARLIEST, ..Default::default() };
    assert_eq!(broker.list_offset(&earliest)?.offset, 1);
    assert_eq!(broker.find_offset(&orders(), i64::MAX)?, 2);
    assert_eq!(broker.find_epoch_end(&orders(), 0, None)?, EpochEnd { leader_epoch: 0, end_offset: 2 });
    assert_eq!(broker.counters()?.appends, 2);
    let replica = &broker.list()?[0];
    assert_eq!(
        (replica.role, &replica.state.isr, replica.log_end, &*replica.trouble),
        (Some(Role::Leader), &vec![1], 2, "")
    );

    broker.remove(&alone())?;
    let other = State { partition: Partition::new("other", 0)?, topic_id: [2; 16], ..alone() };
    let codes: Vec<_> = broker.apply_all(&[alone(), other])?.into_iter().map(code_of).collect();
    assert_eq!(codes, [Some(Code::Stale), None]);
    broker.set_own_epoch(4)?;
    broker.close()?;
    assert_eq!(code_of(broker.apply_all(&[alone()])?.remove(0)), Some(Code::Closed));
    assert_eq!(Replicas::open(&directory.options(1))?.clean_stop_epoch()?, Some(4));
    Ok(())
}

#[test]
fn borrowed_batch_stays_unchanged() -> Result<()> {
    let (directory, batch) = (Directory::new("borrowed"), batch_of("a", None));
    let (broker, request) = (directory.leader()?, AppendRequest::new(orders()));
    let before = batch.to_vec();
    append(&broker, &request, &batch)?;
    // SAFETY: the batch outlives the broker, and nothing changes it.
    unsafe { broker.append_borrowed(1, &request, batch[..].into()) }?;
    assert!(matches!(next_result(&broker).kind(), EventKind::Appended { result: Ok(()), .. }));
    assert_eq!(batch[..], before);
    Ok(())
}

#[test]
fn each_call_with_a_tag_gets_its_result() -> Result<()> {
    let directory = Directory::new("tags");
    let broker = Replicas::open(&directory.options(1))?;
    let expect = |begun: Result<()>, is_right: fn(Found) -> bool| {
        begun.unwrap();
        let event = next_result(&broker);
        let EventKind::Done { tag: 5, result: Ok(()), found } = event.kind() else { panic!("{event:?}") };
        assert!(is_right(found), "{event:?}");
    };
    let nothing = |found: Found| matches!(found, Found::Nothing);
    expect(broker.begin_set_own_epoch(5, 1), nothing);
    expect(broker.begin_set_broker(5, 1, broker.address()), nothing);
    expect(broker.begin_set_broker_epoch(5, 2, 1), nothing);
    expect(broker.begin_set_quotas(5, Some(1000), None), nothing);
    expect(broker.begin_configure(5, "orders", "retention.ms=-1"), nothing);
    expect(broker.begin_configure_topic(5, "orders", [1; 16], "retention.ms=-1"), nothing);
    expect(broker.begin_apply(5, &[alone()]), |found| matches!(found, Found::Results(all) if all == [Ok(())]));
    append(
        &broker,
        &AppendRequest::new(orders()),
        &batch_of("a", Some(BatchProducer { id: 3, ..Default::default() })),
    )?;
    expect(broker.begin_list(5), |found| matches!(found, Found::Replicas(all) if all[0].log_end == 1));
    expect(broker.begin_stored(5), |found| matches!(found, Found::Stored(all) if all[0].epoch_starts[&0] == 0));
    expect(broker.begin_counters(5), |found| matches!(found, Found::Counters(counters) if counters.appends == 1));
    expect(
        broker.begin_producers(5, &orders()),
        |found| matches!(found, Found::Producers(all) if all[0].producer_id == 3),
    );
    let is_end = |found: Found| matches!(found, Found::Offset(listed) if listed.offset == 1);
    let latest = OffsetRequest { partition: orders(), timestamp: OffsetRequest::LATEST, ..Default::default() };
    expect(broker.begin_list_offset(5, &latest), is_end);
    expect(broker.begin_find_offset(5, &orders(), i64::MAX), is_end);
    expect(broker.begin_find_epoch_end(5, &orders(), 0, None), is_end);
    expect(broker.begin_delete_records(5, &orders(), 1), nothing);
    expect(broker.begin_delete_records_confirmed(5, &orders(), 1, Duration::from_secs(120)), is_end);
    expect(broker.begin_stop(5, &orders()), nothing);
    expect(broker.begin_remove(5, &alone()), nothing);
    expect(broker.begin_delete(5, &orders()), nothing);
    broker.begin_configure(5, "orders", "no.such=setting")?;
    assert!(
        matches!(next_result(&broker).kind(), EventKind::Done { result: Err(error), .. } if error.message.contains("no.such"))
    );
    Ok(())
}

#[test]
fn streams_lose_no_event_and_end_after_close() -> Result<()> {
    const APPENDS: u64 = 500;
    let directory = Directory::new("stream");
    let broker = Arc::new(directory.leader()?);
    let writer = Arc::clone(&broker);
    let writing = std::thread::spawn(move || {
        (0..APPENDS).try_for_each(|tag| writer.append(tag, &AppendRequest::new(orders()), &batch_of("a", None)))?;
        writer.close()
    });
    // Each task begins a new stream after a few events.
    let take = |broker: Arc<Replicas>| async move {
        let mut tags = Vec::new();
        loop {
            let mut events = broker.events().unwrap();
            for _ in 0..7 {
                let Some(event) = events.next().await else { return tags };
                if let EventKind::Appended { tag, .. } = event.unwrap().kind() {
                    tags.push(tag);
                }
            }
        }
    };
    let mut tags = block_on(async {
        let (first, second) = (tokio::spawn(take(Arc::clone(&broker))), tokio::spawn(take(Arc::clone(&broker))));
        [first.await.unwrap(), second.await.unwrap()].concat()
    });
    tags.sort_unstable();
    assert_eq!(tags, Vec::from_iter(0..APPENDS));
    writing.join().unwrap()
}

#[test]
fn deliveries_resume_after_their_positions() -> Result<()> {
    let directory = Directory::new("deliveries");
    let source = Lead::start(&directory);
    let import = |positions: Vec<String>| -> Result<(usize, Vec<String>)> {
        let follower = source.follow(Storage::Deliveries { positions, read_uncommitted: false, buffer_bytes: 0 })?;
        follower.begin_wait_until_caught_up(1, PATIENCE)?;
        let (mut records, mut positions) = (0, vec![String::new(); 2]);
        block_on(async {
            let mut events = follower.events()?;
            loop {
                match events.next().await.unwrap()?.kind() {
                    EventKind::Delivery(delivery) => {
                        assert_eq!(delivery.step, Step::Records);
                        records += values_of(delivery.records()).len();
                        positions[delivery.partition.index() as usize] = delivery.position.into();
                    }
                    EventKind::Done { result, .. } => return result,
                    _ => {}
                }
            }
        })?;
        Ok((records, positions))
    };
    let (records, positions) = import(Vec::new())?;
    assert!(records > 0);
    assert_eq!(import(positions)?.0, 0);
    Ok(())
}

#[test]
fn broker_takes_over_a_copy() -> Result<()> {
    let directory = Directory::new("adoption");
    let (source, options) = (Lead::start(&directory), directory.options(7));
    let follower = source.follow(Storage::LogDirs(options.log_dirs.clone()))?;
    follower.wait_until_caught_up(PATIENCE)?;
    let (described, end) = (follower.describe_source()?, follower.progress()?[0].log_end);
    let copied = values_of(follower.read(&orders(), 0, 1 << 20)?.records());
    assert!(end > 0 && copied.len() == end as usize);
    follower.begin_progress(0)?;
    follower.begin_read(1, &orders(), 0, 1 << 20)?;
    follower.begin_describe_source(2)?;
    let mut are_right = [None; 3];
    while are_right.contains(&None) {
        if let EventKind::Done { tag, found, .. } = follower.poll(PATIENCE)?.unwrap().kind() {
            are_right[tag as usize] = Some(match found {
                Found::Progress(all) => all[0].log_end == end,
                Found::Batches { batches, offset, aborted, next_offset } => {
                    values_of(Reader::new(batches, offset, aborted)) == copied && next_offset == end
                }
                Found::Source(again) => again.cluster_id == described.cluster_id,
                _ => false,
            });
        }
    }
    assert_eq!(are_right, [Some(true); 3]);
    assert_eq!(code_of(Replicas::adopt_copy(&options, &described.cluster_id)), Some(Code::Refused));
    drop(follower);
    assert_eq!(code_of(Replicas::open(&options)), Some(Code::Refused));

    Replicas::adopt_copy(&options, &described.cluster_id)?;
    let (broker, topic) = (Replicas::open(&options)?, &described.topics[0]);
    broker.configure(&topic.name, &topic.properties)?;
    let stored = broker.stored()?;
    assert_eq!((stored.len(), topic.partitions, Some(stored[0].topic_id)), (2, 2, topic.id));
    broker.apply(&controller::create_from_copy(&stored[0], &[7])?.unwrap())?;
    assert_eq!(read(&broker, &ReadRequest::new(orders(), 0), |fetched| values_of(fetched.records()))?, copied);
    assert_eq!(append(&broker, &AppendRequest::new(orders()), &batch_of("next", None))?, end);
    Ok(())
}

#[test]
fn each_appended_record_has_its_own_event() -> Result<()> {
    let directory = Directory::new("append-record");
    let broker = directory.leader()?;
    for (tag, value) in (0..).zip(["a", "b"]) {
        let record = Record { value: Some(value.as_bytes()), ..Default::default() };
        broker.append_record(tag, &AppendRequest::new(orders()), &record)?;
    }
    let next = || match next_result(&broker).kind() {
        EventKind::Appended { tag, result, appended } => (tag, result.is_ok(), appended.offset),
        other => panic!("{other:?}"),
    };
    assert_eq!([next(), next()], [(0, true, Some(0)), (1, true, Some(1))]);
    Ok(())
}

#[test]
fn append_all_has_an_event_for_each_request() -> Result<()> {
    let directory = Directory::new("append-all");
    let (broker, batch) = (directory.leader()?, batch_of("a", None));
    let (known, unknown) = (AppendRequest::new(orders()), AppendRequest::new(Partition::new("orders", 1)?));
    let next = || match next_result(&broker).kind() {
        EventKind::Appended { tag, result, appended } => (tag, result.is_ok(), appended.offset),
        other => panic!("{other:?}"),
    };
    broker.append_all(&[(1, known, &batch), (2, unknown, &batch), (3, known, &batch)])?;
    assert_eq!([next(), next(), next()], [(1, true, Some(0)), (2, false, None), (3, true, Some(1))]);

    let shared = batch.to_vec();
    // SAFETY: nothing changes the batch until its events have come.
    unsafe { broker.append_all_borrowed(&[(4, known, shared[..].into()), (5, known, shared[..].into())]) }?;
    assert_eq!([next(), next()], [(4, true, Some(2)), (5, true, Some(3))]);
    assert_eq!(shared, batch[..]);
    Ok(())
}

#[test]
fn read_all_waits_for_any_partition_within_its_limit() -> Result<()> {
    let directory = Directory::new("read-all");
    let (broker, second) = (directory.leader()?, Partition::new("orders", 1)?);
    broker.apply(&controller::create(second, [1; 16], &[1], &[1])?.unwrap())?;
    let next = || loop {
        if let EventKind::Fetched { tag, fetched, .. } = next_result(&broker).kind() {
            return (tag, fetched.next_offset);
        }
    };
    let (idle, busy) = (ReadRequest::new(orders(), 0), ReadRequest::new(second, 0));
    let limits = ReadLimits { wait: PATIENCE.unwrap(), ..Default::default() };
    broker.read_all(&[(1, idle), (2, busy)], &limits)?;
    broker.append(0, &AppendRequest::new(second), &batch_of("a", None))?;
    assert_eq!([next(), next()], [(1, 0), (2, 1)]);

    broker.read_all(&[(3, busy), (4, busy)], &ReadLimits { bytes_max: 0, ..limits })?;
    assert_eq!([next(), next()], [(3, 1), (4, 0)]);
    Ok(())
}
