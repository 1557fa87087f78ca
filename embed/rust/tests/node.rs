//! A cluster of one node. The example `three_replicas` has three.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use slipstream::*;

struct Directory(PathBuf);

impl Drop for Directory {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

fn with_node(name: &str, test: impl AsyncFnOnce(Arc<Node>) -> Result<()>) -> Result<()> {
    let directory = Directory(std::env::temp_dir().join(format!("slipstream-rust-{}-{name}", std::process::id())));
    let options = NodeOptions { directory: directory.0.clone(), listen: "127.0.0.1:0".into(), ..Default::default() };
    tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(test(Arc::new(Node::open(&options)?)))
}

async fn increment(tx: &mut Transaction<'_>) -> Result<u8> {
    let count = tx.get(b"count").await?.map_or(0, |value| value[0]) + 1;
    tx.put(b"count", &[count]).map(|()| count)
}

#[test]
fn tasks_that_update_one_key_each_get_their_own_count() -> Result<()> {
    with_node("update", async |node| {
        let table = node.create_table("counts")?;
        let spawn =
            |node: Arc<Node>| tokio::spawn(async move { node.update(&table, async |tx| increment(tx).await).await });
        let mut counts = Vec::new();
        for task in Vec::from_iter(std::iter::repeat_n(node.clone(), 20).map(spawn)) {
            counts.push(task.await.unwrap()?);
        }
        counts.sort();
        assert_eq!(counts, Vec::from_iter(1..=20));

        let refused = node.update(&table, async |tx| {
            tx.delete(b"count")?;
            Err::<(), Box<dyn std::error::Error>>("too poor".into())
        });
        assert_eq!(refused.await.unwrap_err().to_string(), "too poor");
        assert_eq!(node.get(&table, b"count").await?, Some(vec![20]));
        assert_eq!(node.get(&table, b"other").await?, None);
        Ok(())
    })
}

#[test]
fn appends_keep_the_order_of_the_calls_even_if_nobody_awaits_them() -> Result<()> {
    with_node("append", async |node| {
        let log = node.create_log("events")?;
        drop(node.append(&log, &Record { value: Some(b"one"), ..Default::default() }));
        assert_eq!(node.append(&log, &Record { value: Some(b""), ..Default::default() }).await?, 1);

        let mut values = Vec::new();
        let next = node.read(&log, 0, Duration::ZERO, |record| values.push(record.value.unwrap().to_vec())).await?;
        assert_eq!((next, values), (2, vec![b"one".to_vec(), vec![]]));
        assert!(node.health()?.is_ready && node.metrics()?.contains("slipstream_node_ready 1"));

        assert_eq!(node.get(&log, b"key").await.unwrap_err().code, Code::Refused);
        node.close()?;
        assert_eq!(node.append(&log, &Record::default()).await.unwrap_err().code, Code::Closed);
        Ok(())
    })
}

#[test]
fn a_server_hears_of_the_replicas_of_its_node() -> Result<()> {
    let directory = Directory(std::env::temp_dir().join(format!("slipstream-rust-{}-replicas", std::process::id())));
    let options = NodeOptions { directory: directory.0.clone(), listen: "127.0.0.1:0".into(), ..Default::default() };
    assert!(Node::open(&options)?.replicas().is_none());

    let node = Node::open(&NodeOptions { with_replicas: true, ..options })?;
    node.create_log("events")?;
    let replicas = node.replicas().unwrap();
    while !matches!(replicas.poll(Some(Duration::from_secs(60)))?.unwrap().kind(), EventKind::Change(_)) {}
    assert_eq!(replicas.close().unwrap_err().code, Code::InvalidArgument);
    node.close()
}
