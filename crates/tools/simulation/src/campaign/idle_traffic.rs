//! Checks that the idle traffic between nodes grows about linearly with the size of the cluster.

use anyhow::{Context, ensure};

use super::run::run;

const NODES: [usize; 2] = [25, 50];
/// The largest factor by which the traffic may grow when the number of nodes doubles.
const GROWTH_MAX: f64 = 2.5;

pub(crate) fn compare() -> anyhow::Result<()> {
    let (small, large) = (measure(NODES[0])?, measure(NODES[1])?);
    let (messages, bytes) = (large.0 / small.0, large.1 / small.1);
    println!("idle traffic grew {messages:.2} times in messages and {bytes:.2} times in bytes");
    ensure!(
        messages <= GROWTH_MAX && bytes <= GROWTH_MAX,
        "idle traffic must not grow more than {GROWTH_MAX} times"
    );
    Ok(())
}

/// Returns the number of messages and bytes per second.
fn measure(nodes: usize) -> anyhow::Result<(f64, f64)> {
    let result = run("idle", 0, Some(nodes))?;
    ensure!(result.passed, "{nodes} nodes failed: {}", result.text);
    let field = |name| -> anyhow::Result<f64> {
        let value = result.field(name);
        Ok(value.context("the report is incomplete")?.parse()?)
    };
    let (messages, bytes) = (field("messages_per_second")?, field("bytes_per_second")?);
    let shards = field("shards")?;
    println!(
        "{nodes} nodes with {shards} shards: {messages} messages and {bytes} bytes per second"
    );
    Ok((messages, bytes))
}
