//! The reference model for fair scheduling among the tenants of a standard queue.

use std::collections::{BTreeMap, BTreeSet};

use super::Rules;
use super::partition::{Message, Partition, State};

/// A tenant is considered noisy when it uses more than `1 / NOISY_SHARE` of the consumers'
/// capacity.
const NOISY_SHARE: u64 = 10;
/// Once a tenant's usage has been measured for this long, the accumulated times are halved.
const SAMPLE_MS_MAX: u64 = 60_000;

/// The load of a noisy tenant. The first value is its number of in-flight messages, and the second
/// is its share of the consumers' time in parts per million.
type Noise = (u64, u64);

/// A tenant's usage statistics. They cover the period during which the tenant has continuously had
/// visible messages.
#[derive(Clone, Copy, Debug)]
struct Backlog {
    since_ms: u64,
    /// The in-flight time of the tenant's messages. `total_ms` is the in-flight time of all
    /// messages.
    tenant_ms: u64,
    total_ms: u64,
    /// Number of the tenant's messages that have been in flight.
    messages: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Tenants {
    clock_ms: u64,
    backlogs: BTreeMap<u32, Backlog>,
}

impl Partition {
    fn in_flight(&self, of: impl Fn(&Message) -> bool) -> u64 {
        let in_flight = |message: &&Message| matches!(message.state, State::InFlight(_));
        let messages = self.messages.iter().filter(in_flight);
        messages.filter(|message| of(message)).count() as u64
    }

    pub(crate) fn pass_time(&mut self, clock_ms: u64) {
        let passed_ms = clock_ms - self.tenants.clock_ms;
        let total_ms = passed_ms * self.in_flight(|_| true);
        let tenants: Vec<u32> = self.tenants.backlogs.keys().copied().collect();
        for tenant in tenants {
            let tenant_ms = passed_ms * self.in_flight(|message| message.tenant == tenant);
            let backlog = self.tenants.backlogs.get_mut(&tenant).unwrap();
            backlog.tenant_ms += tenant_ms;
            backlog.total_ms += total_ms;
        }
        self.tenants.clock_ms = clock_ms;
    }

    /// Resets a tenant's usage statistics if it has no visible messages. Call this just before one
    /// of the tenant's messages becomes visible.
    pub(super) fn start_sample_if_idle(&mut self, tenant: u32) {
        let visible = |message: &Message| message.state == State::Visible;
        let mut messages = self.messages.iter();
        if tenant == 0 || messages.any(|message| message.tenant == tenant && visible(message)) {
            return;
        }
        let backlog = Backlog {
            since_ms: self.tenants.clock_ms,
            tenant_ms: 0,
            total_ms: 0,
            messages: self.in_flight(|message| message.tenant == tenant),
        };
        self.tenants.backlogs.insert(tenant, backlog);
    }

    /// Halves a tenant's accumulated times if they cover a long enough period. Call this whenever a
    /// message enters or leaves the in-flight state.
    fn decay_sample(&mut self, at: usize) {
        let clock_ms = self.tenants.clock_ms;
        let tenant = self.messages[at].tenant;
        if let Some(backlog) = self.tenants.backlogs.get_mut(&tenant)
            && clock_ms - backlog.since_ms >= SAMPLE_MS_MAX
        {
            backlog.since_ms = clock_ms - SAMPLE_MS_MAX / 2;
            backlog.tenant_ms /= 2;
            backlog.total_ms /= 2;
        }
    }

    pub(super) fn leave_flight(&mut self, at: usize) {
        if matches!(self.messages[at].state, State::InFlight(_)) {
            self.decay_sample(at);
        }
    }

    pub(super) fn put_in_flight(&mut self, at: usize, deadline_ms: u64) {
        self.decay_sample(at);
        if let Some(backlog) = self.tenants.backlogs.get_mut(&self.messages[at].tenant) {
            backlog.messages += 1;
        }
        self.messages[at].state = State::InFlight(deadline_ms);
    }

    pub(super) fn make_visible(&mut self, at: usize) {
        self.leave_flight(at);
        if self.messages[at].state != State::Visible {
            // The call below may reset the tenant's statistics. Change the message's state first,
            // so that the new statistics do not count it as in flight.
            self.messages[at].state = State::Chosen;
            self.start_sample_if_idle(self.messages[at].tenant);
        }
        self.messages[at].state = State::Visible;
    }

    /// Returns the visible messages in the order in which they should be delivered.
    ///
    /// Each element is a `(noise, order, seq, tenant)` tuple. The noise is `None` for quiet
    /// tenants, so their messages sort first.
    fn delivery_order(&self, rules: Rules) -> BTreeSet<(Option<Noise>, u64, u64, u32)> {
        let visible = self.messages.iter();
        let visible = visible.filter(|message| message.state == State::Visible);
        let keys = visible.map(|message| {
            let noise = self.noise(message.tenant, rules);
            (noise, message.order, message.seq, message.tenant)
        });
        keys.collect()
    }

    pub(super) fn next_fair_message(&self, rules: Rules) -> Option<u64> {
        self.delivery_order(rules)
            .first()
            .map(|(_, _, seq, _)| *seq)
    }

    pub(crate) fn noisy_only(&self, rules: Rules) -> bool {
        let first = self.delivery_order(rules).first().copied();
        first.is_some_and(|(noise, ..)| noise.is_some())
    }

    /// Returns the number of noisy tenants that have a visible message ahead of the first message
    /// from a quiet tenant.
    pub(crate) fn noisy_tenants(&self, rules: Rules) -> u64 {
        let all = self.delivery_order(rules);
        let of_tenants = all.iter().filter(|(.., tenant)| *tenant != 0);
        let quiet = of_tenants.clone().find(|(noise, ..)| noise.is_none());
        let quiet = quiet.map_or((u64::MAX, 0), |(_, order, seq, _)| (*order, *seq));
        let before =
            of_tenants.filter(|(noise, order, seq, _)| noise.is_some() && (*order, *seq) < quiet);
        let tenants: BTreeSet<u32> = before.map(|(.., tenant)| *tenant).collect();
        tenants.len() as u64
    }

    /// Returns a noisy tenant's in-flight count and share of in-flight time, or `None` if the
    /// tenant is quiet.
    fn noise(&self, tenant: u32, rules: Rules) -> Option<Noise> {
        let backlog = self.tenants.backlogs.get(&tenant)?;
        let busy = |message: &&Message| matches!(message.state, State::InFlight(_) | State::Chosen);
        let all = self.messages.iter().filter(busy).count() as u64;
        let own = self.messages.iter().filter(busy);
        let own = own.filter(|message| message.tenant == tenant).count() as u64;
        let has_many_in_flight = own >= rules.noisy_in_flight_min && own * NOISY_SHARE > all;
        // Ignore the tenant's first `NOISY_SHARE` messages until we have measured its usage for
        // long enough.
        let is_long = self.tenants.clock_ms - backlog.since_ms >= SAMPLE_MS_MAX / 2;
        let discounted = if is_long { 0.0 } else { NOISY_SHARE as f64 };
        let messages = backlog.messages as f64;
        let counted_ms = backlog.tenant_ms as f64 * (messages - discounted).max(0.0);
        let slow = counted_ms * NOISY_SHARE as f64 > backlog.total_ms as f64 * messages;
        let share = backlog.tenant_ms * 1_000_000 / backlog.total_ms.max(1);
        (has_many_in_flight || slow).then_some((own, share))
    }
}
