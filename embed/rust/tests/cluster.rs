//! A cluster and two members on one thread. The cluster's clock stands still.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use slipstream::*;

/// Has orders-0 on members 0 and 1.
struct Trial {
    cluster: Cluster,
    store: BTreeMap<i64, Vec<u8>>,
    now: Instant,
    members: Vec<Member>,
    /// The last state that each member has taken.
    taken: [State; 2],
    directory: PathBuf,
}

fn orders() -> Partition {
    Partition::new("orders", 0).unwrap()
}

fn setting(name: &str, value: &str) -> Settings {
    [(name.into(), value.into())].into()
}

fn load(pieces: &[Vec<u8>]) -> Result<Cluster> {
    let topic_defaults = setting("segment.ms", "7200000");
    Cluster::load(
        &ClusterOptions { cluster_id: "rust".into(), topic_defaults, piece_bytes_max: Some(128), ..Default::default() },
        pieces,
    )
}

impl Trial {
    fn start(name: &str) -> Result<Self> {
        let directory = std::env::temp_dir().join(format!("slipstream-rust-{}-{name}", std::process::id()));
        let open = |broker_id: i32| {
            Member::open(&MemberOptions {
                replicas: ReplicasOptions {
                    broker_id,
                    cluster_id: "rust".into(),
                    log_dirs: vec![directory.join(broker_id.to_string())],
                    listen: "127.0.0.1:0".into(),
                    ..Default::default()
                },
                client_address: "clients".into(),
                rack: format!("rack {broker_id}"),
                heartbeat_interval: Some(Duration::from_millis(10)),
            })
        };
        let members = vec![open(0)?, open(1)?];
        let mut trial = Self {
            cluster: load(&[])?,
            store: BTreeMap::new(),
            now: Instant::now(),
            members,
            taken: Default::default(),
            directory,
        };

        trial.run_until(|trial| Ok(trial.cluster.view().brokers()?.len() == 2))?;
        let topic = NewTopic { name: "orders".into(), replicas: vec![vec![0, 1]], ..Default::default() };
        trial.settle(|cluster| cluster.create_topic(&topic))?;
        Ok(trial)
    }

    fn run_until(&mut self, condition: impl Fn(&Self) -> Result<bool>) -> Result<()> {
        while self.now.elapsed() < Duration::from_secs(120) {
            for (id, member) in self.members.iter().enumerate() {
                match member.replicas().poll(Some(Duration::from_millis(5)))?.as_ref().map(Event::kind) {
                    Some(EventKind::Report(report)) => self.cluster.on_report(id as u64, report)?,
                    Some(EventKind::Change(states)) if !states.is_empty() => self.taken[id] = states[0].clone(),
                    _ => {}
                }
            }
            for piece in self.cluster.take_change(self.now)? {
                self.store.insert(piece.number, piece.bytes);
                self.store = self.store.split_off(&piece.keep_from);
            }
            for reply in self.cluster.on_stored(self.now)? {
                assert_eq!(reply.peer, reply.broker_id as u64);
                self.members[reply.peer as usize].apply(&reply.bytes)?;
            }
            if condition(self)? {
                return Ok(());
            }
        }
        panic!("a condition stays false")
    }

    /// Makes a change, and waits until the members act on it.
    fn settle(&mut self, change: impl FnOnce(&Cluster) -> Result<()>) -> Result<()> {
        change(&self.cluster)?;
        self.run_until(|trial| trial.cluster.is_applied(trial.cluster.view().version()?))
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        self.members.clear();
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

#[test]
fn a_member_hands_over_under_the_next_controller() -> Result<()> {
    let mut trial = Trial::start("leave")?;
    trial.cluster = load(&trial.store.values().cloned().collect::<Vec<_>>())?;

    assert_eq!(trial.members[0].leave(Duration::ZERO).unwrap_err().code, Code::Timeout);
    trial.run_until(|trial| Ok(trial.members[0].phase()? == Phase::Left && trial.taken[1].leader == Some(1)))?;
    assert_eq!(trial.cluster.view().describe_partition(&orders())?.state.isr, [1]);
    assert!(trial.cluster.take_notices()?.iter().any(|line| line.contains("broker 1 is alive")));
    trial.members[0].close()
}

#[test]
fn members_see_each_change_of_a_topic() -> Result<()> {
    let mut trial = Trial::start("topics")?;
    let compacted = setting("cleanup.policy", "compact");
    trial.settle(|cluster| cluster.alter_topic("orders", &[("cleanup.policy", Some("compact"))]))?;
    trial.settle(|cluster| cluster.widen_topic("orders", 2))?;
    trial.settle(|cluster| cluster.reassign(&orders(), &[1, 0], None))?;
    trial.settle(|cluster| cluster.elect(&orders(), Election::Preferred))?;

    let view = trial.members[0].view();
    let (topic, broker) = (view.describe_topic("orders")?, &view.brokers()?[1]);
    assert_eq!((topic.settings, topic.partitions.len(), topic.partitions[0].state.leader), (compacted, 2, Some(1)));
    assert_eq!((&*broker.client_address, &*broker.rack, broker.is_alive), ("clients", "rack 1", true));
    assert_eq!(view.topics()?, ["orders"]);
    assert_eq!(trial.cluster.view().describe_topic("orders")?.effective_settings["segment.ms"], "7200000");

    trial.settle(|cluster| cluster.delete_topic("orders"))?;
    assert_eq!(trial.members[0].view().describe_topic("orders").unwrap_err().code, Code::NotFound);
    Ok(())
}

#[test]
fn alter_topic_changes_only_what_it_names() -> Result<()> {
    let mut trial = Trial::start("alter")?;
    let settings = |trial: &Trial| trial.members[1].view().describe_topic("orders").map(|topic| topic.settings);
    trial.settle(|cluster| cluster.alter_topic("orders", &[("retention.ms", Some("-1"))]))?;
    trial.settle(|cluster| cluster.alter_topic("orders", &[("segment.ms", Some("60000"))]))?;
    assert_eq!(Vec::from_iter(settings(&trial)?.into_values()), ["-1", "60000"]);

    trial.settle(|cluster| cluster.alter_topic("orders", &[("segment.ms", None)]))?;
    assert_eq!(settings(&trial)?, setting("retention.ms", "-1"));
    Ok(())
}

#[test]
fn a_replica_is_unfit_while_its_table_is_refused() -> Result<()> {
    let mut trial = Trial::start("unfit")?;
    trial.settle(|cluster| cluster.alter_topic("orders", &[("retention.ms", Some("3600000"))]))?;
    let unfit = |trial: &Trial| trial.cluster.view().describe_partition(&orders()).map(|partition| partition.unfit);
    let table = Table::open(trial.members[1].replicas(), &TableOptions { partition: orders(), ..Default::default() })?;
    trial.run_until(|trial| Ok(unfit(trial)? == [1]))?;
    assert_eq!(table.wait_for(0, Duration::from_secs(120)).unwrap_err().code, Code::Refused);

    trial.settle(|cluster| cluster.alter_topic("orders", &[("cleanup.policy", Some("compact"))]))?;
    trial.run_until(|trial| Ok(unfit(trial)?.is_empty() && table.peek(b"key").is_ok()))
}

#[test]
fn an_adoption_shows_the_logs_first() -> Result<()> {
    let mut trial = Trial::start("adoption")?;
    let adoption = Adoption { brokers: vec![0, 1], topics_from: [("orders".into(), 1)].into(), validate_only: true };
    assert_eq!(trial.cluster.adopt(&adoption).unwrap_err().code, Code::Unavailable);

    let shown = std::cell::RefCell::new(Vec::new());
    trial.run_until(|trial| Ok(trial.cluster.adopt(&adoption).map(|adopted| shown.replace(adopted)).is_ok()))?;
    let adopted = &shown.borrow()[0];
    assert_eq!((&adopted.partition, &*adopted.replicas, adopted.most_complete), (&orders(), &[0, 1][..], Some(0)));
    Ok(())
}

#[test]
fn mistakes_are_errors() -> Result<()> {
    let trial = Trial::start("mistakes")?;
    for result in [
        trial.cluster.on_report(0, &[]),
        trial.members[0].apply(b"noise"),
        trial.cluster.delete_topic("orders\0-old"),
        trial.cluster.alter_topic("orders", &[("retention.ms", Some("soon"))]),
        trial.cluster.alter_topic("orders", &[("retention.ms\0", None)]),
        trial.cluster.reassign(&orders(), &[0; 33], None),
    ] {
        assert_eq!(result.unwrap_err().code, Code::InvalidArgument);
    }
    assert_eq!(load(&[b"noise".to_vec()]).unwrap_err().code, Code::Failed);
    Ok(())
}

#[test]
fn a_leader_that_cannot_write_gives_way() -> Result<()> {
    let trial = Trial::start("unwritable")?;
    let state = trial.cluster.view().describe_partition(&orders())?.state;
    assert_eq!(controller::cannot_write(&state, 0, &[0, 1])?.unwrap().leader, Some(1));
    assert_eq!(trial.members[0].replicas().unwritable()?, []);
    Ok(())
}
