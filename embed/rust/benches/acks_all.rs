//! What does the crate cost? Appends with acks=all to three brokers of this process: through the functions of the C
//! interface, and through the safe layer with tokio. The two take turns in short rounds, so that both meet the same
//! machine. Each keeps a number of appends under way, and lets the library copy the batch.
//!
//!     cargo bench [-- ROUNDS]

use std::error::Error;
use std::path::Path;
use std::ptr;
use std::time::Instant;

use slipstream::{AppendRequest, Batches, EventKind, Partition, Record, Replicas, ReplicasOptions, controller, sys};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

struct Load {
    waiting: u64,
    bytes: usize,
    appends: u64, // in a round
}

const LOADS: [Load; 3] = [
    Load { waiting: 1, bytes: 100, appends: 500 },
    Load { waiting: 500, bytes: 100, appends: 10_000 },
    Load { waiting: 64, bytes: 16_384, appends: 500 },
];

fn round_in_c(leader: &Replicas, load: &Load, batch: &[u8]) {
    let mut request = sys::slipstream_append_request::default();
    request.partition.topic.iter_mut().zip(b"bench").for_each(|(to, &from)| *to = from as _);
    let (mut events, mut count) = ([ptr::null_mut(); 256], 0);
    let (handle, no_error, mut ended) = (leader.as_raw(), ptr::null_mut(), 0);
    while ended < load.appends {
        // SAFETY: all pointers are valid, and each event is read before it is freed.
        unsafe {
            while request.tag < load.appends.min(ended + load.waiting) {
                let bytes = batch.as_ptr().cast();
                assert_eq!(
                    sys::slipstream_replicas_append(handle, &request, bytes, batch.len(), ptr::null(), no_error),
                    0
                );
                request.tag += 1;
            }
            assert_eq!(
                sys::slipstream_replicas_poll(handle, events.as_mut_ptr(), events.len(), -1, &mut count, no_error),
                0
            );
            for &event in &events[..count] {
                assert_eq!((*event).code, sys::SLIPSTREAM_OK);
                ended += u64::from((*event).kind == sys::SLIPSTREAM_EVENT_APPENDED);
            }
            sys::slipstream_events_free(events.as_ptr(), count);
        }
    }
}

async fn round_in_rust(leader: &Replicas, load: &Load, batch: &[u8]) -> Result<()> {
    let request = AppendRequest::new(Partition::new("bench", 0)?);
    let (mut events, mut begun, mut ended) = (leader.events()?, 0, 0);
    while ended < load.appends {
        while begun < load.appends.min(ended + load.waiting) {
            leader.append(begun, &request, batch)?;
            begun += 1;
        }
        if let EventKind::Appended { result, .. } = events.next().await.ok_or("closed")??.kind() {
            result?;
            ended += 1;
        }
    }
    Ok(())
}

/// The first one leads.
fn open_brokers(directory: &Path) -> Result<Vec<Replicas>> {
    let ids = [1, 2, 3];
    let state = controller::create(Partition::new("bench", 0)?, [1; 16], &ids, &ids)?.ok_or("no state")?;
    let mut brokers: Vec<Replicas> = Vec::new();
    for broker_id in ids {
        let broker = Replicas::open(&ReplicasOptions {
            broker_id,
            cluster_id: "bench".into(),
            log_dirs: vec![directory.join(broker_id.to_string())],
            listen: "127.0.0.1:0".into(),
            properties: "flush.messages=none".into(), // the disk would hide the difference
            ..Default::default()
        })?;
        broker.set_broker(1, brokers.first().unwrap_or(&broker).address())?;
        broker.apply(&state)?;
        brokers.push(broker);
    }
    Ok(brokers)
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn measure(directory: &Path, load: &Load, rounds: usize) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let brokers = open_brokers(directory)?;
    let batch = Batches::make(&[Record { value: Some(&vec![b'v'; load.bytes]), ..Default::default() }], None)?;
    let (mut of_c, mut of_rust) = (Vec::new(), Vec::new());
    for _ in 0..rounds {
        let began = Instant::now();
        round_in_c(&brokers[0], load, &batch);
        of_c.push(load.appends as f64 / began.elapsed().as_secs_f64());
        let began = Instant::now();
        runtime.block_on(round_in_rust(&brokers[0], load, &batch))?;
        of_rust.push(load.appends as f64 / began.elapsed().as_secs_f64());
    }
    let (c, rust) = (median(of_c), median(of_rust));
    println!("{:>7} {:>6} {c:>9.0} {rust:>10.0} {:>5.2}", load.waiting, load.bytes, rust / c);
    Ok(())
}

fn main() -> Result<()> {
    let rounds = std::env::args().find_map(|word| word.parse().ok()).unwrap_or(31_usize).max(1);
    let directory = std::env::temp_dir().join(format!("slipstream-acks-all-{}", std::process::id()));
    println!("waiting  bytes   c_per_s rust_per_s ratio   (medians of {rounds} rounds)");
    for load in &LOADS {
        let measured = measure(&directory, load, rounds);
        std::fs::remove_dir_all(&directory)?;
        measured?;
    }
    Ok(())
}
