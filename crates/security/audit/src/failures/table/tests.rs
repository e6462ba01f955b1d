#![allow(clippy::unwrap_used)]

use proptest::prelude::*;

use super::*;

fn delay(table: &mut Table, address: &str, now_ms: u64) -> u64 {
    let delay = table.note(address.parse().unwrap(), now_ms);
    delay.as_millis().try_into().unwrap()
}

#[test]
fn ten_failures_a_second_are_told_at_once_and_more_wait_for_their_turn() {
    let mut table = Table::default();
    let steady: Vec<u64> = (0..100).map(|count| 5_000 + count * 100).collect();
    let turns = |count| (1..=count).map(|turn| turn * 100);
    let after_ten = |delays: Vec<u64>| [vec![0; 10], delays].concat();
    for (address, times_ms, delays) in [
        ("192.0.2.1", steady, vec![0; 100]),
        ("192.0.2.2", vec![5_000; 13], after_ten(turns(3).collect())),
        (
            "192.0.2.3",
            vec![5_000; 100],
            after_ten(turns(30).chain([3_000; 60]).collect()),
        ),
        // Four seconds without failures restore the full burst allowance.
        ("192.0.2.3", vec![9_000; 11], after_ten(turns(1).collect())),
        // All addresses in an IPv6 /64 share one allowance.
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
fn the_network_that_was_quiet_for_the_longest_time_is_forgotten() {
    let mut table = Table::new(Limits {
        free_failures: 1,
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
    fn few_wait_at_the_same_time_and_few_networks_are_known(
        failures in prop::collection::vec((0..4_u8, 0..40_u64), 1..400),
        waiting_max in 0..20_usize,
    ) {
        let limits = Limits { free_failures: 1, networks_max: 3, ..LIMITS };
        let mut patient = Table::new(limits);
        let mut table = Table::new(Limits { waiting_max, ..limits });
        let mut now_ms = 5_000;
        let mut told_ms: Vec<u64> = Vec::new();
        for (network, pause_ms) in failures {
            now_ms += pause_ms;
            let address = format!("192.0.2.{network}");
            let turn = delay(&mut patient, &address, now_ms);
            let waiting = told_ms.iter().filter(|told_ms| **told_ms > now_ms).count();
            let expected = if waiting < waiting_max { turn } else { 0 };
            prop_assert_eq!(delay(&mut table, &address, now_ms), expected);
            told_ms.push(now_ms + expected);
            prop_assert!(table.networks.len() <= 3 && table.by_failure.len() <= 3);
        }
    }

    /// Checks that a client never gets more than the initial burst plus one response per interval.
    /// Responses that reach the maximum delay are excluded.
    #[test]
    fn no_pattern_of_failures_is_told_faster(pauses_ms in prop::collection::vec(0..250_u64, 1..200)) {
        let mut table = Table::new(LIMITS);
        let mut now_ms = 5_000;
        let mut told_ms: Vec<u64> = Vec::new();
        for pause_ms in pauses_ms {
            now_ms += pause_ms;
            let delay = delay(&mut table, "192.0.2.1", now_ms);
            if delay < LIMITS.delay_ms_max {
                told_ms.push(now_ms + delay);
            }
        }
        for (first, start_ms) in told_ms.iter().enumerate() {
            for (last, end_ms) in told_ms.iter().enumerate().skip(first) {
                let allowed = LIMITS.free_failures + (end_ms - start_ms) / LIMITS.interval_ms;
                prop_assert!((last - first) as u64 <= allowed);
            }
        }
    }
}
