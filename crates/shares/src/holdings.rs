//! Decides who may take capacity from a pool.

use std::collections::BTreeMap;

use squorum_types::Claimant;

/// A principal may hold this many times the capacity that remains free.
const PRINCIPAL_FACTOR: usize = 9;
/// The same for an account. The factor is larger, so that one principal cannot lock out the other
/// principals of its account.
const ACCOUNT_FACTOR: usize = 19;

/// The amounts that each claimant holds and waits for. `W` is the means of waking a waiter.
#[derive(Debug)]
pub(crate) struct Holdings<W> {
    free: usize,
    /// Whether the reserve is kept even while only one claimant is known.
    expects_newcomers: bool,
    /// A counter that orders events.
    clock: u64,
    accounts: BTreeMap<u64, Holding>,
    principals: BTreeMap<Claimant, Holding>,
    /// Each claimant's requested amounts, keyed by their time of arrival.
    waiters: BTreeMap<Claimant, BTreeMap<u64, (usize, W)>>,
}

/// Holdings are ordered by priority. The lowest one is served first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Holding {
    amount: usize,
    /// The time of the holder's arrival or of the last change. Holders of equal amounts take turns.
    changed_at: u64,
    /// The number of queued requests and memberships, which keep the holder known.
    claims: usize,
}

impl<W> Holdings<W> {
    pub(crate) fn new(capacity: usize, expects_newcomers: bool) -> Holdings<W> {
        Holdings {
            free: capacity,
            expects_newcomers,
            clock: 0,
            accounts: BTreeMap::new(),
            principals: BTreeMap::new(),
            waiters: BTreeMap::new(),
        }
    }

    /// Takes `amount` if that is possible at once and no request is waiting.
    pub(crate) fn try_take(&mut self, claimant: Claimant, amount: usize) -> bool {
        let is_allowed = self.waiters.is_empty()
            && amount <= self.free
            && self.is_within_share(claimant, amount);
        if is_allowed {
            self.free -= amount;
            self.update(claimant, |it| it.amount += amount);
        }
        is_allowed
    }

    pub(crate) fn release(&mut self, claimant: Claimant, amount: usize) {
        self.free += amount;
        self.update(claimant, |it| it.amount -= amount);
    }

    pub(crate) fn join(&mut self, claimant: Claimant) {
        self.update(claimant, |it| it.claims += 1);
    }

    pub(crate) fn leave(&mut self, claimant: Claimant) {
        self.update(claimant, |it| it.claims -= 1);
    }

    /// Queues a request, and returns the ticket with which it can be cancelled.
    pub(crate) fn wait(&mut self, claimant: Claimant, amount: usize, waiter: W) -> u64 {
        self.join(claimant);
        let requests = self.waiters.entry(claimant).or_default();
        requests.insert(self.clock, (amount, waiter));
        self.clock
    }

    /// Removes a request and returns it, unless it has already been granted.
    pub(crate) fn cancel(&mut self, claimant: Claimant, ticket: u64) -> Option<(usize, W)> {
        let requests = self.waiters.get_mut(&claimant)?;
        let request = requests.remove(&ticket)?;
        if requests.is_empty() {
            self.waiters.remove(&claimant);
        }
        self.leave(claimant);
        Some(request)
    }

    /// Grants the request that is next in turn. Smaller requests do not overtake one that is too
    /// large for the free capacity, because it might then wait forever.
    pub(crate) fn grant(&mut self) -> Option<(Claimant, usize, W)> {
        let oldest = self.waiters.iter().filter_map(|(claimant, requests)| {
            let (ticket, (amount, _)) = requests.first_key_value()?;
            Some((*claimant, *ticket, *amount))
        });
        let (claimant, ticket, _) = oldest
            .filter(|(claimant, _, amount)| self.is_within_share(*claimant, *amount))
            .min_by_key(|(claimant, ..)| self.holdings_of(*claimant))
            .filter(|(.., amount)| *amount <= self.free)?;
        let (amount, waiter) = self.cancel(claimant, ticket)?;
        self.free -= amount;
        self.update(claimant, |it| it.amount += amount);
        Some((claimant, amount, waiter))
    }

    fn holdings_of(&self, claimant: Claimant) -> (Holding, Holding) {
        let account = self.accounts.get(&claimant.account).copied();
        let principal = self.principals.get(&claimant).copied();
        (account.unwrap_or_default(), principal.unwrap_or_default())
    }

    fn is_within_share(&self, claimant: Claimant, amount: usize) -> bool {
        let left = self.free.saturating_sub(amount);
        // The division rounds down, so a pool with fewer than ten units has no reserve.
        let fits = |held: usize, factor: usize| held == 0 || (held + amount - 1) / factor <= left;
        let (account, principal) = self.holdings_of(claimant);
        !self.expects_newcomers && self.principals.len() < 2
            || fits(account.amount, ACCOUNT_FACTOR) && fits(principal.amount, PRINCIPAL_FACTOR)
    }

    fn update(&mut self, claimant: Claimant, change: impl Fn(&mut Holding)) {
        self.clock += 1;
        update(&mut self.accounts, claimant.account, self.clock, &change);
        update(&mut self.principals, claimant, self.clock, &change);
    }
}

/// Changes a holding, and removes it if its holder neither holds nor claims anything.
fn update<K: Ord + Copy>(
    holdings: &mut BTreeMap<K, Holding>,
    key: K,
    now: u64,
    change: impl Fn(&mut Holding),
) {
    let holding = holdings.entry(key).or_default();
    let before = *holding;
    change(holding);
    if holding.amount != before.amount || before.changed_at == 0 {
        holding.changed_at = now;
    }
    if holding.amount == 0 && holding.claims == 0 {
        holdings.remove(&key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn claimant(account: u64, principal: u64) -> Claimant {
        Claimant { account, principal }
    }

    const BUSY: Claimant = claimant(1, 1);
    const COLLEAGUE: Claimant = claimant(1, 2);
    const NEIGHBOR: Claimant = claimant(2, 1);

    fn fill(holdings: &mut Holdings<()>, claimant: Claimant) -> usize {
        (0..).take_while(|_| holdings.try_take(claimant, 1)).count()
    }

    #[test]
    fn one_principal_gets_nine_tenths_and_leaves_room_for_others() {
        for capacity in 1..600_usize {
            let mut holdings = Holdings::new(capacity, true);
            let taken = fill(&mut holdings, BUSY);
            assert_eq!(taken, capacity - capacity / 10, "of {capacity}");
        }
        let mut holdings = Holdings::new(1_000, true);
        let taken = [BUSY, COLLEAGUE, claimant(1, 3), NEIGHBOR].map(|it| fill(&mut holdings, it));
        assert_eq!(taken, [900, 50, 0, 45]);
    }

    #[test]
    fn a_reserve_on_demand_is_kept_only_while_another_claimant_is_known() {
        let mut holdings = Holdings::new(10, false);
        holdings.join(NEIGHBOR);
        assert_eq!(fill(&mut holdings, BUSY), 9);
        holdings.leave(NEIGHBOR);
        assert_eq!(fill(&mut holdings, BUSY), 1);
    }

    #[test]
    fn busy_accounts_converge_on_equal_shares() {
        let mut holdings = Holdings::new(190, true);
        fill(&mut holdings, BUSY);
        for _ in 0..200 {
            holdings.wait(BUSY, 1, ());
            holdings.wait(NEIGHBOR, 1, ());
        }
        for _ in 0..100 {
            holdings.release(BUSY, 1);
            while holdings.grant().is_some() {}
        }
        let held = [BUSY, NEIGHBOR].map(|it| holdings.holdings_of(it).1.amount);
        assert_eq!(held, [90, 90]);
    }

    #[test]
    fn a_single_slot_alternates_between_accounts_however_many_principals_they_have() {
        let mut holdings = Holdings::new(1, true);
        assert!(holdings.try_take(BUSY, 1));
        for principal in 1..=40 {
            holdings.wait(claimant(1, principal), 1, ());
        }
        holdings.wait(NEIGHBOR, 1, ());
        holdings.wait(NEIGHBOR, 1, ());
        let mut holder = BUSY;
        let order = [(); 4].map(|()| {
            holdings.release(holder, 1);
            holder = holdings.grant().map_or(holder, |(next, ..)| next);
            holder
        });
        assert_eq!(order, [NEIGHBOR, COLLEAGUE, NEIGHBOR, claimant(1, 3)]);
    }

    #[test]
    fn small_requests_do_not_overtake_a_large_one_of_a_lighter_holder() {
        let mut holdings = Holdings::new(10, false);
        fill(&mut holdings, BUSY);
        holdings.wait(BUSY, 1, ());
        holdings.wait(NEIGHBOR, 2, ());
        holdings.release(BUSY, 1);
        assert_eq!(holdings.grant(), None);
        holdings.release(BUSY, 1);
        assert_eq!(holdings.grant(), Some((NEIGHBOR, 2, ())));
    }

    #[test]
    fn a_claimant_that_has_left_is_forgotten() {
        let mut holdings = Holdings::new(1, true);
        assert!(holdings.try_take(BUSY, 1));
        let ticket = holdings.wait(NEIGHBOR, 1, ());
        holdings.cancel(NEIGHBOR, ticket);
        holdings.release(BUSY, 1);
        let entries = holdings.accounts.len() + holdings.principals.len() + holdings.waiters.len();
        assert_eq!(entries, 0);
    }
}
