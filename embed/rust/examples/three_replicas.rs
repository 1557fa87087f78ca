//! A replicated key-value store: three nodes in one process. Each writes keys, the leader stops, and the others have all
//! keys that were acknowledged.
//!
//!     cargo run --example three_replicas NEW_DIRECTORY

use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;
use std::time::Duration;

use slipstream::{KeyRange, NewTopic, Node, NodeOptions, Partition};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The directory of node 0 has the controller's state. With `etcd` in place of `controller`, any node may be lost.
fn open(id: i32, directory: &Path, first_address: &str) -> slipstream::Result<Node> {
    Node::open(&NodeOptions {
        id,
        directory: directory.join(id.to_string()),
        listen: "127.0.0.1:0".into(),
        controller: format!("0@{first_address}"),
        ..Default::default()
    })
}

fn wait_for_nodes(node: &Node, count: usize) -> Result<()> {
    while node.view().brokers()?.len() < count {
        std::thread::sleep(Duration::from_millis(10));
    }
    Ok(())
}

async fn run(directory: &Path) -> Result<()> {
    let first = open(0, directory, "127.0.0.1:1")?; // it needs no address to reach itself
    wait_for_nodes(&first, 1)?;
    let address = first.view().brokers()?.remove(0).address;
    let nodes = [first, open(1, directory, &address)?, open(2, directory, &address)?];
    wait_for_nodes(&nodes[0], nodes.len())?;

    let settings = [("cleanup.policy".into(), "compact".into())].into();
    nodes[0].create_topic(&NewTopic {
        name: "table".into(),
        settings,
        replicas: vec![vec![2, 1, 0]],
        ..Default::default()
    })?;
    let table = Partition::new("table", 0)?;

    let written: BTreeMap<Vec<u8>, Vec<u8>> =
        (0..100).map(|n| (format!("key {n}").into(), format!("value {n}").into())).collect();
    for ((key, value), node) in written.iter().zip(nodes.iter().cycle()) {
        node.update(&table, async |tx| tx.put(key, value)).await?;
    }

    nodes[2].close()?;
    println!("node 2 is gone, and another node leads");
    if BTreeMap::from_iter(nodes[1].scan(&table, KeyRange::default()).await?.entries) != written {
        return Err("the table has other records than were acknowledged".into());
    }
    println!("{} records were acknowledged, none is lost", written.len());
    Ok(nodes[1].close()?) // before the controller
}

fn main() -> Result<()> {
    let directory = std::env::args_os().nth(1).ok_or("usage: three_replicas NEW_DIRECTORY")?;
    std::fs::create_dir(&directory)?;
    tokio::runtime::Builder::new_current_thread().build()?.block_on(run(directory.as_ref()))
}
