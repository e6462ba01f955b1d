//! Confirms, undoes and defers receives in a random order, and checks the counts that remain.

use std::collections::{BTreeMap, BTreeSet};

use squorum_types::Random;

use super::gateways::{Gateways, Open};
use super::{DAY_MS, LEVEL, TIMEOUT_MS, WAIT_MS};

const GROUPS: [&str; 6] = ["a", "a", "tenant", "a", "b", "tenant"];

struct Run {
    queue: Gateways,
    random: Random,
    open: Vec<Open>,
    /// The delivery numbers with which each message has reached a client.
    seen: BTreeMap<u64, BTreeSet<u64>>,
}

impl Run {
    fn receive(&mut self) {
        let random = &mut self.random;
        let timeout_ms = [0, 10, TIMEOUT_MS][random.below(3) as usize];
        let hash = random.once_in(3).then(|| vec![random.below(2) as u8; 16]);
        let (session, count) = (11 + random.below(3), 1 + random.below(4) as u32);
        let open = self
            .queue
            .attempt(session, count, timeout_ms, &hash.unwrap_or_default());
        self.open.extend(open);
    }

    fn settle(&mut self) {
        let position = self.random.below(self.open.len() as u64);
        let mut open = self.open.swap_remove(position as usize);
        let may_defer = open.received.attempt_hash.is_empty() && !open.received.messages.is_empty();
        if may_defer && self.random.once_in(5) {
            self.queue.defer(&open, 0);
            open.received.messages.remove(0);
            self.open.push(open);
        } else if self.random.once_in(4) {
            for it in &open.received.messages {
                self.seen
                    .entry(it.seq)
                    .or_default()
                    .insert(it.delivery_number);
            }
            self.queue.confirm(&open);
        } else {
            self.queue.undo(&open);
        }
    }

    fn seen_count(&self, seq: u64) -> u64 {
        self.seen.get(&seq).map_or(0, |it| it.len() as u64)
    }
}

fn check(seed: u64) {
    let mut random = Random::new(seed);
    let mut queue = Gateways::new(random.once_in(2), LEVEL, &GROUPS);
    let receives_max = (!random.once_in(4)).then(|| 1 + random.below(3));
    queue.dead_letter_after(receives_max);
    let mut run = Run {
        queue,
        random,
        open: Vec::new(),
        seen: BTreeMap::new(),
    };
    let seqs = || 1..=GROUPS.len() as u64;
    let is_due = |run: &Run, seq| receives_max.is_some_and(|max| run.seen_count(seq) >= max);
    for _ in 0..80 {
        match run.random.below(20) {
            0 => run.queue.shard.replica.restart(),
            1 => run.queue.shard.now_ms += WAIT_MS,
            2..6 => run.queue.shard.now_ms += run.random.below(TIMEOUT_MS),
            6..13 if !run.open.is_empty() => run.settle(),
            _ => run.receive(),
        }
        let due = seqs().filter(|seq| is_due(&run, *seq)).count() as u64;
        assert!(run.queue.dead_letters() <= due, "seed {seed}");
    }
    while !run.open.is_empty() {
        run.settle();
    }
    run.queue.dead_letter_after(None);
    run.queue.shard.now_ms += DAY_MS;
    let left = BTreeMap::from_iter(run.queue.receive(11, 10, TIMEOUT_MS).counts());
    assert_eq!(
        left.len() as u64 + run.queue.dead_letters(),
        GROUPS.len() as u64,
        "seed {seed}"
    );
    for seq in seqs() {
        match left.get(&seq) {
            Some(count) => assert_eq!(*count, run.seen_count(seq) + 1, "seed {seed}"),
            None => assert!(is_due(&run, seq), "seed {seed}"),
        }
    }
}

#[test]
fn only_the_deliveries_that_reached_a_client_count() {
    match crate::seed() {
        Some(seed) => check(seed),
        None => (0..crate::size(500, 50_000) as u64).for_each(check),
    }
}
