//! Copies topics into a log dir, and prints what a broker needs to take them over:
//!
//!     cargo run --example follower HOST:PORT TOPICS LOG_DIR [PROPERTIES_FILE]

use std::error::Error;

use slipstream::{EventKind, Follower, FollowerOptions, Storage};

/// Prints notices until the copy has what the leaders had at the start.
async fn catch_up(follower: &Follower) -> slipstream::Result<()> {
    let mut events = follower.events()?;
    follower.begin_wait_until_caught_up(1, None)?;
    while let Some(event) = events.next().await {
        match event?.kind() {
            EventKind::Notice(notice) => eprintln!("{:?}: {}", notice.severity, notice.message),
            EventKind::Done { tag: 1, result, .. } => return result,
            _ => {}
        }
    }
    unreachable!("each tag gets its event before the stream ends")
}

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [servers, topics, log_dir, file @ ..] = &arguments[..] else {
        return Err("usage: follower HOST:PORT TOPICS LOG_DIR [PROPERTIES_FILE]".into());
    };
    let follower = Follower::start(&FollowerOptions {
        bootstrap_servers: servers.clone(),
        topics: topics.clone(),
        storage: Storage::LogDirs(vec![log_dir.into()]),
        properties: file.first().map(std::fs::read_to_string).transpose()?.unwrap_or_default(),
        ..Default::default()
    })?;
    tokio::runtime::Builder::new_current_thread().enable_io().build()?.block_on(catch_up(&follower))?;

    for copy in follower.progress()? {
        println!("{} has offsets {} to {}", copy.partition, copy.log_start, copy.log_end);
    }
    let source = follower.describe_source()?;
    println!("the source is cluster {}", source.cluster_id);
    for topic in &source.topics {
        println!("topic {} has {}", topic.name, topic.properties.trim_end().replace('\n', " "));
    }
    for committed in &source.offsets {
        println!("group {} is at offset {} of {}", committed.group, committed.offset, committed.partition);
    }
    Ok(follower.close()?)
}
