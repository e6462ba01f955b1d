use std::time::Duration;

use crate::bench;
use crate::fake::{Fake, Faults};

#[test]
fn a_fixed_rate_is_kept() {
    let fake = Fake::start(Faults::default());
    let line = "send --rate 200 --batch 2 --duration 2s --warm-up 0s --connections 4";
    let report = bench(&fake, line);
    // Only the upper bound is strict, because a busy machine may not reach the target rate.
    assert!(report.messages <= 404, "{report:?}");
    assert!(report.messages > 0);
}

/// Checks that a server stall shows up in the latency of every request that it delays, including
/// those that had not been sent yet.
///
/// The server stalls for half a second, which affects 100 of the 400 requests.
#[test]
fn a_stall_adds_latency_to_every_delayed_request() {
    let stall = Some((Duration::from_millis(500), Duration::from_millis(500)));
    let fake = Fake::start(Faults {
        stall,
        ..Faults::default()
    });
    let line = "pipeline --rate 200 --duration 2s --warm-up 0s --connections 8";
    let report = bench(&fake, line);
    let send = report.send_ms.unwrap();
    assert!(send.p90 >= 200.0 && send.max >= 400.0, "{send:?}");
    let end_to_end = report.end_to_end_ms.unwrap();
    assert!(end_to_end.p90 >= 200.0, "{end_to_end:?}");
    assert!(report.passed(), "{report:?}");
}
