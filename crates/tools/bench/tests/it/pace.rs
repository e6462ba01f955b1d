use std::time::{Duration, Instant};

use crate::bench;
use crate::fake::{Fake, Faults};

#[test]
fn a_fixed_rate_is_kept() {
    let fake = Fake::start(Faults::default());
    let started = Instant::now();
    let line = "send --rate 200 --batch 2 --messages 400 --connections 4";
    let report = bench(&fake, line);
    assert_eq!(report.messages, 400, "{report:?}");
    // The last of the 200 requests is due after 199 intervals. A busy machine can only delay it.
    assert!(started.elapsed() >= 199 * Duration::from_millis(10));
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
    let line = "pipeline --rate 200 --messages 400 --connections 8";
    let report = bench(&fake, line);
    let send = report.send_ms.unwrap();
    assert!(send.p90 >= 200.0 && send.max >= 400.0, "{send:?}");
    let end_to_end = report.end_to_end_ms.unwrap();
    assert!(end_to_end.p90 >= 200.0, "{end_to_end:?}");
    assert!(report.passed(), "{report:?}");
}

#[test]
fn latencies_are_reported_for_each_endpoint() {
    let fake = Fake::start(Faults::default());
    let line = "pipeline --messages 60 --producers 3 --consumers 1 --endpoint";
    let report = bench(&fake, &format!("{line} {}", fake.endpoint()));
    let found = report.by_endpoint.iter().map(|at| {
        let sends = at.send_ms.unwrap().count;
        (at.endpoint, sends, at.end_to_end_ms.is_some())
    });
    assert_eq!(found.collect::<Vec<_>>(), [(0, 40, true), (1, 20, false)]);
}
