//! Tables on both backends. `cluster.rs` has what they mean for elections.

use std::path::PathBuf;
use std::time::Duration;

use slipstream::*;

const TIMEOUT: Duration = Duration::from_secs(120);
const LEADER_EPOCH: i32 = 3;

struct Directory(PathBuf);

impl Drop for Directory {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

struct Broker {
    replicas: Replicas,
    table: Table,
}

fn orders() -> Partition {
    Partition::new("orders", 0).unwrap()
}

impl Broker {
    fn open(directory: &Directory, broker_id: i32, on_rocksdb: bool) -> Result<Self> {
        let replicas = Replicas::open(&ReplicasOptions {
            broker_id,
            cluster_id: "rust".into(),
            log_dirs: vec![directory.0.join(format!("logs-{broker_id}"))],
            listen: "127.0.0.1:0".into(),
            properties: "cleanup.policy=compact".into(),
            ..Default::default()
        })?;
        let directory = Some(directory.0.join(format!("table-{broker_id}")));
        let options = TableOptions { partition: orders(), directory, on_rocksdb, ..Default::default() };
        Ok(Self { table: Table::open(&replicas, &options)?, replicas })
    }

    /// Returns the offset of the record.
    fn put(&self, key: &str, value: Option<&str>) -> Result<i64> {
        let record = Record { key: Some(key.as_bytes()), value: value.map(str::as_bytes), ..Default::default() };
        self.replicas.append(0, &AppendRequest::new(orders()), &Batches::make(&[record], None)?)?;
        loop {
            if let EventKind::Appended { result, appended, .. } = next_event(&self.replicas).kind() {
                return result.map(|()| appended.offset.unwrap());
            }
        }
    }
}

fn next_event(replicas: &Replicas) -> Event {
    replicas.poll(Some(TIMEOUT)).unwrap().expect("no event")
}

/// Returns the tag of the next wait that ends, and the leader epoch of a barrier.
fn next_done(replicas: &Replicas) -> (u64, std::result::Result<Option<i32>, Code>) {
    loop {
        if let EventKind::Done { tag, result, found } = next_event(replicas).kind() {
            let epoch = if let Found::Offset(listed) = found { Some(listed.leader_epoch) } else { None };
            return (tag, result.map(|()| epoch).map_err(|error| error.code));
        }
    }
}

/// Gives the test a leader and its follower.
fn on_both_backends(name: &str, test: impl Fn(Broker, Broker) -> Result<()>) -> Result<()> {
    for on_rocksdb in [false, true] {
        let directory = format!("slipstream-rust-{}-{name}-{on_rocksdb}", std::process::id());
        let directory = Directory(std::env::temp_dir().join(directory));
        let leader = match Broker::open(&directory, 1, on_rocksdb) {
            Err(error) if on_rocksdb && error.code == Code::Refused => continue, // a build without RocksDB
            opened => opened?,
        };
        let follower = Broker::open(&directory, 2, on_rocksdb)?;

        let state = controller::create(orders(), [1; 16], &[1, 2], &[1, 2])?.unwrap();
        let state = State { leader_epoch: LEADER_EPOCH, ..state };
        follower.replicas.set_broker(1, leader.replicas.address())?;
        leader.replicas.apply(&state)?;
        follower.replicas.apply(&state)?;
        test(leader, follower)?;
    }
    Ok(())
}

#[test]
fn get_sees_each_acknowledged_append() -> Result<()> {
    on_both_backends("get", |leader, _follower| {
        for value in (0..30).map(|number| number.to_string()) {
            leader.put("key", Some(&value))?;
            assert_eq!(leader.table.get(b"key", TIMEOUT)?, Some(value.into()));
        }
        let progress = leader.table.progress()?;
        assert_eq!((progress.code, progress.next_offset, progress.records), (0, 30, 30));
        Ok(())
    })
}

#[test]
fn missing_value_differs_from_an_empty_one() -> Result<()> {
    on_both_backends("missing", |leader, _follower| {
        for (key, value) in [("empty", Some("")), ("", Some("1")), ("deleted", Some("1")), ("deleted", None)] {
            leader.put(key, value)?;
        }
        for (key, value) in [("empty", Some("")), ("", Some("1")), ("deleted", None), ("absent", None)] {
            assert_eq!(leader.table.get(key.as_bytes(), TIMEOUT)?, value.map(Vec::from), "{key}");
        }
        Ok(())
    })
}

#[test]
fn scans_return_pages_in_byte_order() -> Result<()> {
    on_both_backends("scan", |leader, _follower| {
        for key in ["b3", "c", "b1", "a", "b2"] {
            leader.put(key, Some("v"))?;
        }
        let keys = |range| -> Result<Vec<String>> {
            let entries = leader.table.scan(range, TIMEOUT)?;
            Ok(entries.into_iter().map(|(key, _)| String::from_utf8(key).unwrap()).collect())
        };
        assert_eq!(keys(KeyRange::default())?, ["a", "b1", "b2", "b3", "c"]);
        let page = KeyRange { prefix: b"b", limit: 2, ..Default::default() };
        assert_eq!(keys(page)?, ["b1", "b2"]);
        assert_eq!(keys(KeyRange { start: b"b2\0", ..page })?, ["b3"]);
        Ok(())
    })
}

#[test]
fn follower_serves_only_peeks() -> Result<()> {
    on_both_backends("follower", |leader, follower| {
        follower.table.wait_for(leader.put("key", Some("1"))?, TIMEOUT)?;
        assert_eq!(follower.table.peek(b"key")?, Some("1".into()));
        assert_eq!(follower.table.peek_scan(KeyRange::default())?, [("key".into(), "1".into())]);
        assert_eq!(follower.table.get(b"key", TIMEOUT).unwrap_err().code, Code::NotLeader);
        assert_eq!(follower.table.scan(KeyRange::default(), TIMEOUT).unwrap_err().code, Code::NotLeader);
        Ok(())
    })
}

#[test]
fn barrier_needs_the_follower() -> Result<()> {
    on_both_backends("barrier", |leader, follower| {
        assert_eq!(leader.table.barrier(TIMEOUT)?, LEADER_EPOCH);
        drop(follower);
        assert_eq!(leader.table.barrier(Duration::ZERO).unwrap_err().code, Code::Timeout);
        Ok(())
    })
}

#[test]
fn waits_end_as_events() -> Result<()> {
    on_both_backends("events", |leader, follower| {
        follower.table.begin_wait_for(7, 0, TIMEOUT)?;
        leader.put("key", Some("1"))?;
        assert_eq!(next_done(&follower.replicas), (7, Ok(None)));
        leader.table.begin_barrier(8, TIMEOUT)?;
        assert_eq!(next_done(&leader.replicas), (8, Ok(Some(LEADER_EPOCH))));
        follower.table.begin_barrier(9, TIMEOUT)?;
        assert_eq!(next_done(&follower.replicas), (9, Err(Code::NotLeader)));
        Ok(())
    })
}

#[test]
fn closing_in_either_order_ends_the_waits() -> Result<()> {
    on_both_backends("close", |leader, follower| {
        follower.table.begin_wait_for(1, 1000, TIMEOUT)?;
        drop(follower.table);
        assert_eq!(next_done(&follower.replicas), (1, Err(Code::Closed)));
        drop(follower.replicas);

        leader.table.begin_barrier(2, TIMEOUT)?;
        leader.replicas.close()?;
        assert_eq!(next_done(&leader.replicas), (2, Err(Code::Closed)));
        assert_eq!(leader.table.close().unwrap_err().code, Code::Closed);
        Ok(())
    })
}

#[test]
fn table_outlives_its_replicas_with_waits_pending() -> Result<()> {
    on_both_backends("outlives", |Broker { replicas, table }, _follower| {
        table.begin_wait_for(1, 1000, TIMEOUT)?;
        std::thread::scope(|scope| {
            scope.spawn(|| assert_eq!(table.wait_for(1000, TIMEOUT).unwrap_err().code, Code::Closed));
            drop(replicas);
        });
        assert_eq!(table.peek(b"key").unwrap_err().code, Code::Closed);
        Ok(())
    })
}
