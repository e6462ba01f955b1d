//! The parameters of a run, including the mix of commands and the shard's limits.

use crate::model::Rules;
use squorum_types::Random;

#[derive(Clone, Debug)]
pub(crate) struct Profile {
    pub(crate) rules: Rules,
    pub(super) queues: u64,
    pub(super) acknowledge_percent: u64,
    pub(super) steps_between_restarts: u64,
    pub(super) step_ms: u64,
    pub(super) jump_ms_max: u64,
    pub(super) groups: u64,
    /// Number of tenants in each standard queue.
    pub(super) tenants: u64,
    pub(super) deduplication_ids: u64,
    /// Whether the run includes transfers to and from other shards.
    pub(crate) transfers: bool,
    /// Whether dead letters have several sources, and move commands limit each destination.
    pub(super) overtaking: bool,
    /// Whether gateways restart. A restarted gateway abandons its session, so the shard eventually
    /// reaches its session limit and has to evict one.
    pub(super) gateways_restart: bool,
    /// The relative frequency of each type of command.
    pub(super) weights: Weights,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Weights {
    pub(super) send: u64,
    pub(super) receive: u64,
    pub(super) delete: u64,
    pub(super) change: u64,
    pub(super) release: u64,
    pub(super) tick: u64,
    pub(super) rare: u64,
    pub(super) transfer: u64,
    pub(super) action: u64,
}

impl Profile {
    /// Returns a random profile that also includes actions on selected messages.
    pub(crate) fn with_actions(seed: u64) -> Profile {
        let mut profile = Profile::random(seed);
        profile.weights.action = [4, 12, 30][seed as usize % 3];
        profile
    }

    /// Returns a random profile that consists mostly of transfers and move tasks.
    pub(crate) fn with_overtaking(seed: u64) -> Profile {
        let mut profile = Profile::random(seed);
        (profile.transfers, profile.overtaking) = (true, true);
        profile.queues = profile.queues.min(2);
        let weights = &mut profile.weights;
        (weights.send, weights.transfer) = (seed % 3, 100);
        // The model does not describe receives at the feature level that overtaking needs.
        weights.receive = 0;
        profile
    }

    pub(crate) fn random(seed: u64) -> Profile {
        let random = &mut Random::new(seed ^ 0x70726f66);
        fn pick<T: Copy>(random: &mut Random, choices: &[T]) -> T {
            choices[random.below(choices.len() as u64) as usize]
        }
        let mut profile = Profile {
            rules: Rules {
                session_window: pick(random, &[4, 12, 40]),
                sessions_max: pick(random, &[3, 4, 8]),
                session_ttl_ms: pick(random, &[60_000, 600_000, 3_600_000]),
                session_idle_ms: pick(random, &[20_000, 600_000, 3_600_000]),
                in_flight_max: pick(random, &[3, 15, 1000]),
                noisy_in_flight_min: pick(random, &[1, 3, 10]),
                outbox_max: 1000,
            },
            queues: 1 + random.below(5),
            acknowledge_percent: pick(random, &[5, 30, 80]),
            steps_between_restarts: pick(random, &[7, 30, 200]),
            step_ms: pick(random, &[5, 2_000, 20_000]),
            jump_ms_max: pick(random, &[10_000, 120_000, 3_600_000]),
            groups: pick(random, &[1, 3, 8, 30]),
            tenants: pick(random, &[0, 1, 2, 5, 30]),
            deduplication_ids: pick(random, &[4, 40, 100_000]),
            transfers: false,
            overtaking: false,
            gateways_restart: false,
            weights: Weights {
                send: pick(random, &[15, 30, 60]),
                receive: pick(random, &[15, 30, 60]),
                delete: pick(random, &[5, 20, 40]),
                change: pick(random, &[2, 8, 20]),
                release: pick(random, &[1, 5, 15]),
                tick: pick(random, &[1, 4, 10]),
                rare: pick(random, &[1, 3, 8]),
                transfer: 0,
                action: 0,
            },
        };
        if random.once_in(2) {
            profile.transfers = true;
            profile.rules.outbox_max = pick(random, &[2, 10, 1000]);
            profile.weights.transfer = pick(random, &[2, 10, 30]);
        }
        profile.gateways_restart = random.once_in(4);
        profile
    }
}
