//! Simulates how long the messages of quiet tenants wait while another tenant floods the queue.
//!
//! A commit takes one millisecond, and each of a fixed number of consumers spends about ten
//! milliseconds on a message. Unless stated otherwise, no quiet tenant needs more than 8% of the
//! consumers' capacity.

use std::collections::BTreeMap;

use squorum_proto::queue as proto;
use squorum_types::Random;

use super::{FLOOD, NO_TENANT, Scenario};
use crate::{seed, size};

const WORK_MS: u64 = 10;
const SENT_AT: usize = 1;

/// The parameters of a simulation.
#[derive(Clone, Copy)]
struct Setting {
    consumers: usize,
    quiet_tenants: u64,
    /// The combined load of the quiet tenants, as a percentage of the consumers' capacity.
    quiet_percent: u64,
}

const MANY: Setting = Setting {
    consumers: 40,
    quiet_tenants: 5,
    quiet_percent: 40,
};
/// A simulation with only three consumers. A single message then accounts for a third of the
/// in-flight messages.
const FEW: Setting = Setting {
    consumers: 3,
    quiet_tenants: 3,
    quiet_percent: 24,
};
/// A simulation with three tenants that each need 15% of the consumers' capacity.
const BUSY: Setting = Setting {
    consumers: 3,
    quiet_tenants: 3,
    quiet_percent: 45,
};

/// The measurements from one simulation.
struct LoadResult {
    dwell_p99_ms: u64,
    handled: u64,
}

/// Simulates a queue in which quiet tenants keep sending messages while another tenant has a large
/// backlog. If `with_groups` is `false`, all messages are sent without a tenant.
fn load(
    setting: Setting,
    seed: u64,
    backlog: u64,
    with_groups: bool,
    milliseconds: u64,
) -> LoadResult {
    let random = &mut Random::new(seed);
    let mut scenario = Scenario::standard();
    let group = |tenant: u32| if with_groups { tenant } else { NO_TENANT };
    for _ in 0..backlog / 10 {
        scenario.send_envelopes(group(FLOOD), vec![0; 9].into(), 10);
    }
    let mut free = setting.consumers;
    let mut working: BTreeMap<(u64, u64), proto::DeliveryReference> = BTreeMap::new();
    let mut dwells_ms = Vec::new();
    let mut handled = 0;
    for _ in 0..milliseconds {
        scenario.now_ms += 1;
        let still_working = working.split_off(&(scenario.now_ms + 1, 0));
        for (_, done) in std::mem::replace(&mut working, still_working) {
            scenario.delete(vec![done]);
            handled += 1;
            free += 1;
        }
        while free > 0 {
            let (sent, deliveries) = scenario.receive_envelopes(1, 600_000);
            let Some(delivery) = deliveries.first() else {
                break;
            };
            let sent_at = sent[0][SENT_AT..].first_chunk::<8>().copied();
            match sent_at.map_or(0, u64::from_be_bytes) {
                0 => {}
                sent_at => dwells_ms.push(scenario.now_ms - sent_at),
            }
            // Randomize the processing time so that consumers do not run in lockstep.
            let work_ms = WORK_MS / 2 + random.below(WORK_MS + 1);
            working.insert((scenario.now_ms + work_ms, delivery.seq), *delivery);
            free -= 1;
        }
        // Send the quiet tenants' messages at the end of each simulated millisecond, so that they
        // cannot be received until the next one.
        for _ in 0..setting.consumers {
            if random.below(100 * WORK_MS) < setting.quiet_percent {
                let tenant = FLOOD + 1 + random.below(setting.quiet_tenants) as u32;
                let envelope = [&[1][..], &scenario.now_ms.to_be_bytes()].concat();
                scenario.send_envelopes(group(tenant), envelope.into(), 1);
            }
        }
    }
    dwells_ms.sort_unstable();
    let dwell_p99_ms = dwells_ms.get(dwells_ms.len() * 99 / 100).copied();
    LoadResult {
        dwell_p99_ms: dwell_p99_ms.unwrap_or(milliseconds),
        handled,
    }
}

#[test]
fn a_flood_at_most_doubles_the_dwell_time_of_quiet_tenants() {
    let seed = seed().unwrap_or(1);
    let backlog = size(20_000, 100_000) as u64;
    let milliseconds = size(5_000, 30_000) as u64;
    let alone = load(MANY, seed, 0, true, milliseconds);
    let fair = load(MANY, seed, backlog, true, milliseconds);
    let unfair = load(MANY, seed, backlog, false, milliseconds);
    let [dwells, handled] = [
        [&alone, &fair, &unfair].map(|metrics| metrics.dwell_p99_ms),
        [&alone, &fair, &unfair].map(|metrics| metrics.handled),
    ];
    println!(
        "p99 dwell times {dwells:?} ms, messages handled {handled:?} (no flood, fair, no groups)"
    );
    assert!(dwells[1] <= 2 * dwells[0], "{dwells:?} ms");
    assert!(dwells[2] > 100 * dwells[1], "{dwells:?} ms");
    // Prioritizing quiet tenants must not leave consumers idle.
    assert!(handled[1] * 10 > handled[2] * 9, "{handled:?}");
}

/// Returns the 99th percentile of the time that the quiet tenants' messages wait during a flood, in
/// milliseconds.
fn p99_during_flood(setting: Setting) -> u64 {
    let seed = seed().unwrap_or(1);
    let backlog = size(10_000, 100_000) as u64;
    let milliseconds = size(20_000, 200_000) as u64;
    load(setting, seed, backlog, true, milliseconds).dwell_p99_ms
}

/// Checks that quiet tenants keep their priority when there are only three consumers. With so few
/// consumers, a tenant with just one message in flight already owns a third of all in-flight
/// messages.
#[test]
fn quiet_tenants_only_wait_for_the_next_free_consumer() {
    let p99_ms = p99_during_flood(FEW);
    assert!(p99_ms <= WORK_MS * 3 / 2, "{p99_ms} ms");
}

/// A tenant that uses more than a tenth of the consumers' capacity counts as noisy. It should still
/// be served before the flooding tenant, whose load is higher.
#[test]
fn a_slightly_noisy_tenant_does_not_wait_behind_the_flood() {
    let p99_ms = p99_during_flood(BUSY);
    assert!(p99_ms <= WORK_MS * 3, "{p99_ms} ms");
}
