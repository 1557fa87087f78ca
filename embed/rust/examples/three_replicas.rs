//! Three brokers and their controller in one process. The leader dies, and no acknowledged record is lost:
//!
//!     cargo run --example three_replicas NEW_DIRECTORY

use std::error::Error;
use std::path::Path;
use std::time::Duration;

use slipstream::{
    controller, AppendRequest, Batches, Event, EventKind, Partition, ReadRequest, Reader, Record, Replicas,
    ReplicasOptions, State,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

struct Cluster {
    brokers: Vec<Replicas>, // by id
    alive: Vec<i32>,
    state: State, // a real controller stores it before it tells the brokers
}

impl Cluster {
    fn open(directory: &Path) -> Result<Self> {
        let alive = vec![0, 1, 2];
        let open = |&broker_id: &i32| {
            Replicas::open(&ReplicasOptions {
                broker_id,
                cluster_id: "example".into(),
                log_dirs: vec![directory.join(broker_id.to_string())],
                listen: "127.0.0.1:0".into(),
                properties: "min.insync.replicas=2".into(),
                ..Default::default()
            })
        };
        let brokers = alive.iter().map(open).collect::<slipstream::Result<Vec<_>>>()?;
        for broker in &brokers {
            for (&id, other) in alive.iter().zip(&brokers) {
                broker.set_broker(id, other.address())?;
            }
            broker.configure("orders", "")?; // for every new topic, also without settings
        }
        let state =
            controller::create(Partition::new("orders", 0)?, [1; 16], &alive, &alive)?.ok_or("no broker is alive")?;
        let cluster = Self { brokers, alive, state };
        cluster.announce()?;
        Ok(cluster)
    }

    fn leader(&self) -> Result<(i32, &Replicas)> {
        let id = self.state.leader.ok_or("the partition has no leader")?;
        Ok((id, &self.brokers[id as usize]))
    }

    /// Tells the leader first. `apply` blocks, so a broker with other tasks on this thread calls `begin_apply`.
    fn announce(&self) -> Result<()> {
        let (leader, _) = self.leader()?;
        for &id in [leader].iter().chain(self.alive.iter().filter(|&&id| id != leader)) {
            self.brokers[id as usize].apply(&self.state)?;
        }
        Ok(())
    }

    fn decide(&mut self, next: Option<State>) -> Result<()> {
        next.map_or(Ok(()), |next| {
            self.state = next;
            self.announce()
        })
    }

    /// Handles the leader's events until one has the result of a request. A real broker takes those of followers too.
    async fn next_result(&mut self) -> Result<Event> {
        loop {
            let event = self.leader()?.1.events()?.next().await.ok_or("the leader is closed")??;
            match event.kind() {
                EventKind::Notice(notice) => eprintln!("{:?}: {}", notice.severity, notice.message),
                EventKind::IsrChange(change) => {
                    self.decide(controller::accept_isr(&self.state, &change, &self.alive)?)?
                }
                _ => return Ok(event),
            }
        }
    }

    /// Returns once all in-sync replicas have the record.
    async fn write(&mut self, value: &str) -> Result<()> {
        let batch = Batches::make(&[Record { value: Some(value.as_bytes()), ..Default::default() }], None)?;
        self.leader()?.1.append(0, &AppendRequest::new(self.state.partition), &batch)?;
        match self.next_result().await?.kind() {
            EventKind::Appended { result, .. } => Ok(result?),
            other => Err(format!("unexpected {other:?}").into()),
        }
    }

    async fn read(&mut self) -> Result<Vec<String>> {
        let request = ReadRequest {
            read_committed: true,
            wait: Duration::from_secs(10),
            ..ReadRequest::new(self.state.partition, 0)
        };
        self.leader()?.1.read(0, &request)?;
        let event = self.next_result().await?;
        let EventKind::Fetched { result, fetched, .. } = event.kind() else {
            return Err(format!("unexpected {event:?}").into());
        };
        result?;
        let (mut reader, mut values) = (Reader::new(fetched.batches, request.offset, fetched.aborted)?, Vec::new());
        while let Some(record) = reader.next_record()? {
            values.push(String::from_utf8_lossy(record.value.unwrap_or_default()).into_owned());
        }
        Ok(values)
    }

    fn close_leader(&mut self) -> Result<()> {
        let (id, leader) = self.leader()?;
        leader.close()?;
        self.alive.retain(|&other| other != id);
        self.decide(controller::broker_died(&self.state, id, &self.alive)?)?;
        println!("broker {id} is gone, and broker {} leads", self.leader()?.0);
        Ok(())
    }
}

async fn run(directory: &Path) -> Result<()> {
    let mut cluster = Cluster::open(directory)?;
    let values: Vec<String> = (0..100).map(|number| format!("order {number}")).collect();
    for (number, value) in values.iter().enumerate() {
        if number == 50 {
            cluster.close_leader()?;
        }
        cluster.write(value).await?;
    }
    if cluster.read().await? != values {
        return Err("the log has other records than were acknowledged".into());
    }
    println!("{} records were acknowledged, none is lost", values.len());
    Ok(())
}

fn main() -> Result<()> {
    let directory = std::env::args_os().nth(1).ok_or("usage: three_replicas NEW_DIRECTORY")?;
    tokio::runtime::Builder::new_current_thread().enable_io().build()?.block_on(run(directory.as_ref()))
}
