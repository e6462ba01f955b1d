//! Statistics for the randomized crash tests.

/// Event counters, used to verify that a test run actually exercised every scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Stats {
    pub(super) actions: u64,
    pub(super) acknowledged: u64,
    pub(super) opens: u64,
    pub(super) opens_failed_by_faults: u64,
    pub(super) opens_on_full_disk: u64,
    pub(super) waits_for_space: u64,
    pub(super) power_cuts: u64,
    pub(super) kills: u64,
    pub(super) poisoned: u64,
    pub(super) torn_actions: u64,
    pub(super) lost_actions: u64,
    pub(super) repeated_actions: u64,
    pub(super) damaged: u64,
    pub(super) damage_detected: u64,
    pub(super) damage_harmless: u64,
    pub(super) losses_accepted: u64,
    pub(super) freed_segments: u64,
    pub(super) forgotten_groups: u64,
    pub(super) operations: u64,
}

impl Stats {
    fn fields(&self) -> [u64; 19] {
        [
            self.actions,
            self.acknowledged,
            self.opens,
            self.opens_failed_by_faults,
            self.opens_on_full_disk,
            self.waits_for_space,
            self.power_cuts,
            self.kills,
            self.poisoned,
            self.torn_actions,
            self.lost_actions,
            self.repeated_actions,
            self.damaged,
            self.damage_detected,
            self.damage_harmless,
            self.losses_accepted,
            self.freed_segments,
            self.forgotten_groups,
            self.operations,
        ]
    }

    pub(super) fn add(&mut self, other: &Stats) {
        self.actions += other.actions;
        self.acknowledged += other.acknowledged;
        self.opens += other.opens;
        self.opens_failed_by_faults += other.opens_failed_by_faults;
        self.opens_on_full_disk += other.opens_on_full_disk;
        self.waits_for_space += other.waits_for_space;
        self.power_cuts += other.power_cuts;
        self.kills += other.kills;
        self.poisoned += other.poisoned;
        self.torn_actions += other.torn_actions;
        self.lost_actions += other.lost_actions;
        self.repeated_actions += other.repeated_actions;
        self.damaged += other.damaged;
        self.damage_detected += other.damage_detected;
        self.damage_harmless += other.damage_harmless;
        self.losses_accepted += other.losses_accepted;
        self.freed_segments += other.freed_segments;
        self.forgotten_groups += other.forgotten_groups;
        self.operations += other.operations;
    }

    pub(super) fn assert_all_nonzero(&self) {
        assert!(
            self.fields().iter().all(|count| *count > 0),
            "some scenarios never occurred: {self:#?}"
        );
    }
}
