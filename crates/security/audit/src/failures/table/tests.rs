#![allow(clippy::unwrap_used)]

use proptest::prelude::*;

use super::*;

fn delay(table: &mut Table, address: &str, now_ms: u64) -> u64 {
    let delay = table.record_failure(address.parse().unwrap(), now_ms);
    delay.as_millis().try_into().unwrap()
}

#[test]
fn failures_beyond_ten_per_second_are_delayed() {
    let mut table = Table::default();
    let steady: Vec<u64> = (0..100).map(|count| 5_000 + count * 100).collect();
    let slots = |count| (1..=count).map(|slot| slot * 100);
    let after_ten = |delays: Vec<u64>| [vec![0; 10], delays].concat();
    for (address, times_ms, delays) in [
        ("192.0.2.1", steady, vec![0; 100]),
        ("192.0.2.2", vec![5_000; 13], after_ten(slots(3).collect())),
        (
            "192.0.2.3",
            vec![5_000; 100],
            after_ten(slots(30).chain([3_000; 60]).collect()),
        ),
        // After four seconds without failures, the client is allowed a full burst again.
        ("192.0.2.3", vec![9_000; 11], after_ten(slots(1).collect())),
        // All addresses in the same IPv6 /64 network share a rate limit.
        ("2001:db8::1", vec![5_000; 10], vec![0; 10]),
        ("2001:db8::ffff:0:0:1", vec![5_000; 2], vec![100, 200]),
        ("2001:db8:0:1::1", vec![5_000], vec![0]),
        ("::ffff:192.0.2.2", vec![5_000], vec![400]),
    ] {
        for (position, (now_ms, expected)) in times_ms.iter().zip(delays).enumerate() {
            let found = delay(&mut table, address, *now_ms);
            assert_eq!(found, expected, "{address}, failure {position}");
        }
    }
}

#[test]
fn the_least_recently_failed_network_is_evicted() {
    let mut table = Table::new(Limits {
        burst_failures: 1,
        networks_max: 2,
        ..LIMITS
    });
    for (address, expected) in [
        ("192.0.2.1", 0),
        ("192.0.2.2", 0),
        ("192.0.2.1", 100),
        // This failure evicts 192.0.2.2.
        ("192.0.2.3", 0),
        ("192.0.2.1", 200),
        // This failure evicts 192.0.2.3.
        ("192.0.2.2", 0),
        ("192.0.2.1", 300),
        ("192.0.2.3", 0),
    ] {
        assert_eq!(delay(&mut table, address, 5_000), expected, "{address}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..Default::default() })]

    #[test]
    fn delayed_responses_and_tracked_networks_are_bounded(
        failures in prop::collection::vec((0..4_u8, 0..40_u64), 1..400),
        waiting_max in 0..20_usize,
    ) {
        let limits = Limits { burst_failures: 1, networks_max: 3, ..LIMITS };
        let mut unlimited = Table::new(limits);
        let mut table = Table::new(Limits { waiting_max, ..limits });
        let mut now_ms = 5_000;
        let mut due_ms: Vec<u64> = Vec::new();
        for (network, pause_ms) in failures {
            now_ms += pause_ms;
            let address = format!("192.0.2.{network}");
            let slot = delay(&mut unlimited, &address, now_ms);
            let waiting = due_ms.iter().filter(|due_ms| **due_ms > now_ms).count();
            let expected = if waiting < waiting_max { slot } else { 0 };
            prop_assert_eq!(delay(&mut table, &address, now_ms), expected);
            due_ms.push(now_ms + expected);
            prop_assert!(table.networks.len() <= 3 && table.by_failure.len() <= 3);
        }
    }

    /// Checks that once a client has used up its initial burst, it never gets more than one
    /// response per interval. The check ignores responses whose delay was capped at the maximum.
    #[test]
    fn no_failure_pattern_exceeds_the_rate_limit(pauses_ms in prop::collection::vec(0..250_u64, 1..200)) {
        let mut table = Table::new(LIMITS);
        let mut now_ms = 5_000;
        let mut due_ms: Vec<u64> = Vec::new();
        for pause_ms in pauses_ms {
            now_ms += pause_ms;
            let delay = delay(&mut table, "192.0.2.1", now_ms);
            if delay < LIMITS.delay_ms_max {
                due_ms.push(now_ms + delay);
            }
        }
        for (first, start_ms) in due_ms.iter().enumerate() {
            for (last, end_ms) in due_ms.iter().enumerate().skip(first) {
                let allowed = LIMITS.burst_failures + (end_ms - start_ms) / LIMITS.interval_ms;
                prop_assert!((last - first) as u64 <= allowed);
            }
        }
    }
}
