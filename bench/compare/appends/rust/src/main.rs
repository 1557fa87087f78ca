//! The leader of three replicas on the crate, for scripts/compare appends. ../replicas.py describes its arguments and
//! commands. One thread takes the results, and begins the next write for each.

use std::error::Error;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use slipstream::{AppendRequest, EventKind, Partition, Record, Replicas, ReplicasOptions, controller};

static ACKNOWLEDGED: AtomicI64 = AtomicI64::new(0);
static IS_RECORDING: AtomicBool = AtomicBool::new(false);
static IS_FINISHING: AtomicBool = AtomicBool::new(false);

/// Returns the recorded latencies, sorted.
fn write(replicas: &Replicas, logs: &[Partition], bytes: usize, in_flight: usize) -> slipstream::Result<Vec<Duration>> {
    let payload = vec![0; bytes];
    let record = Record { value: Some(&payload), ..Default::default() };
    let begin = |writer: usize| {
        let began = Instant::now();
        replicas.append_record(writer as u64, &AppendRequest::new(logs[writer % logs.len()]), &record).map(|()| began)
    };

    let mut began = (0..in_flight).map(begin).collect::<slipstream::Result<Vec<_>>>()?;
    let (mut latencies, mut unfinished) = (Vec::with_capacity(8 << 20), in_flight);
    while unfinished > 0 {
        let Some(event) = replicas.poll(None)? else { continue };
        let EventKind::Appended { tag, result, .. } = event.kind() else { continue };
        result?;

        let writer = tag as usize;
        ACKNOWLEDGED.fetch_add(1, Relaxed);
        if IS_RECORDING.load(Relaxed) {
            latencies.push(began[writer].elapsed());
        }
        if IS_FINISHING.load(Relaxed) { unfinished -= 1 } else { began[writer] = begin(writer)? }
    }
    latencies.sort_unstable();
    Ok(latencies)
}

fn main() -> Result<(), Box<dyn Error>> {
    let words: Vec<String> = std::env::args().collect();
    let [_, directory, _, port, durable, bytes, in_flight, partitions] = &words[..] else {
        return Err("usage: leader DIRECTORY ID FIRST_PORT DURABLE BYTES IN_FLIGHT PARTITIONS".into());
    };
    let (bytes, in_flight) = (bytes.parse()?, in_flight.parse()?);

    let replicas: &Replicas = Box::leak(Box::new(Replicas::open(&ReplicasOptions {
        broker_id: 1,
        cluster_id: "appends".into(),
        log_dirs: vec![directory.into()],
        listen: format!("127.0.0.1:{port}"),
        properties: format!("min.insync.replicas=2\nflush.messages={}", if durable == "0" { "none" } else { "1" }),
        ..Default::default()
    })?));
    let logs = (0..partitions.parse()?).map(|index| Partition::new("log", index));
    let logs: &[Partition] = logs.collect::<slipstream::Result<Vec<_>>>()?.leak();
    let topic_id = 1_u128.to_le_bytes();
    for log in logs {
        replicas.apply(&controller::create(*log, topic_id, &[1, 2, 3], &[1, 2, 3])?.ok_or("no leader")?)?;
    }

    let mut writer = None;
    for command in std::io::stdin().lines() {
        match command?.as_str() {
            "write" => writer = Some(std::thread::spawn(move || write(replicas, logs, bytes, in_flight).unwrap())),
            "record" => IS_RECORDING.store(true, Relaxed),
            "stop" => IS_RECORDING.store(false, Relaxed),
            "finish" => {
                IS_FINISHING.store(true, Relaxed);
                let all = writer.take().and_then(|thread| thread.join().ok()).ok_or("a write has failed")?;
                let [median, p99] = [50, 99].map(|percent| all[all.len() * percent / 100].as_nanos());
                println!("{} {median} {p99}", ACKNOWLEDGED.load(Relaxed));
                continue;
            }
            _ => {}
        }
        println!("{}", ACKNOWLEDGED.load(Relaxed));
    }
    Ok(())
}
