//! A fixed number of samples at regular intervals.

use squorum_proto::gateway::Samples;

pub(super) const VALUES: usize = 7;

/// The state of a queue at one time, and its traffic since the previous sample. The values
/// saturate at `u32::MAX`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sample {
    pub visible: u32,
    pub in_flight: u32,
    pub delayed: u32,
    pub oldest_age_seconds: u32,
    pub sent: u32,
    pub received: u32,
    pub deleted: u32,
}

impl Sample {
    /// Returns the sample with each traffic count multiplied by `numerator / denominator`.
    pub(super) fn scaled(self, numerator: u64, denominator: u64) -> Sample {
        let scale = |count| saturate((u64::from(count) * numerator).div_ceil(denominator.max(1)));
        Sample {
            sent: scale(self.sent),
            received: scale(self.received),
            deleted: scale(self.deleted),
            ..self
        }
    }

    /// Returns the sample with the traffic of `other` added to it.
    pub(super) fn with_traffic_of(self, other: Sample) -> Sample {
        Sample {
            sent: self.sent.saturating_add(other.sent),
            received: self.received.saturating_add(other.received),
            deleted: self.deleted.saturating_add(other.deleted),
            ..self
        }
    }

    /// Adds the sample of another queue.
    pub(super) fn add(&mut self, other: Sample) {
        *self = self.with_traffic_of(other);
        self.visible = self.visible.saturating_add(other.visible);
        self.in_flight = self.in_flight.saturating_add(other.in_flight);
        self.delayed = self.delayed.saturating_add(other.delayed);
        self.oldest_age_seconds = self.oldest_age_seconds.max(other.oldest_age_seconds);
    }

    pub(super) fn values(self) -> [u32; VALUES] {
        let Sample {
            visible,
            in_flight,
            delayed,
            oldest_age_seconds,
            sent,
            received,
            deleted,
        } = self;
        [
            visible,
            in_flight,
            delayed,
            oldest_age_seconds,
            sent,
            received,
            deleted,
        ]
    }

    pub(super) fn from_values(values: [u32; VALUES]) -> Sample {
        let [
            visible,
            in_flight,
            delayed,
            oldest_age_seconds,
            sent,
            received,
            deleted,
        ] = values;
        Sample {
            visible,
            in_flight,
            delayed,
            oldest_age_seconds,
            sent,
            received,
            deleted,
        }
    }
}

pub(super) fn saturate(value: u64) -> u32 {
    u32::try_from(value).unwrap_or(u32::MAX)
}

/// The samples of the `N` slots that end with the most recently written one. A slot that was never
/// written reads as zeros.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Ring<const N: usize> {
    last_slot: u64,
    samples: Box<[Sample; N]>,
}

impl<const N: usize> Default for Ring<N> {
    fn default() -> Self {
        Ring {
            last_slot: 0,
            samples: Box::new([Sample::default(); N]),
        }
    }
}

impl<const N: usize> Ring<N> {
    pub(super) fn last_slot(&self) -> u64 {
        self.last_slot
    }

    pub(super) fn get(&self, slot: u64) -> Sample {
        match self.last_slot.checked_sub(slot) {
            Some(age) if age < N as u64 => self.samples[Self::index(slot)],
            _ => Sample::default(),
        }
    }

    /// Writes a sample, unless a later slot has already been written.
    pub(super) fn set(&mut self, slot: u64, sample: Sample) {
        if slot < self.last_slot {
            return;
        }
        for skipped in (self.last_slot + 1..slot).take(N) {
            self.samples[Self::index(skipped)] = Sample::default();
        }
        (self.last_slot, self.samples[Self::index(slot)]) = (slot, sample);
    }

    pub(super) fn to_proto(&self) -> Samples {
        let slots = self.last_slot.saturating_sub(N as u64 - 1)..=self.last_slot;
        Samples {
            last_slot: self.last_slot,
            values: slots.flat_map(|slot| self.get(slot).values()).collect(),
        }
    }

    pub(super) fn from_proto(message: &Samples) -> Self {
        let mut ring = Self {
            last_slot: message.last_slot,
            ..Self::default()
        };
        let newest_first = message.values.as_chunks::<VALUES>().0.iter().rev().take(N);
        for (slot, values) in (0..=message.last_slot).rev().zip(newest_first) {
            ring.samples[Self::index(slot)] = Sample::from_values(*values);
        }
        ring
    }

    fn index(slot: u64) -> usize {
        (slot % N as u64) as usize
    }
}
