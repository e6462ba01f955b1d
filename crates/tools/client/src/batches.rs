//! Keeps a bounded number of batches in flight, and the items of each group in order.

use std::collections::{BTreeMap, VecDeque};

use futures::stream::{FuturesUnordered, StreamExt};

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum number of batches in flight.
    pub batches: usize,
    /// Maximum number of items in a batch.
    pub items: usize,
    /// Maximum number of items of one group in a batch.
    pub items_per_group: usize,
    /// Maximum size of a batch. A larger item is sent alone.
    pub bytes: usize,
}

impl Limits {
    pub const fn new(batches: usize, items: usize) -> Limits {
        Limits {
            batches,
            items,
            items_per_group: items,
            bytes: usize::MAX,
        }
    }
}

/// Passes all items to `send`. `describe` returns the group and the size of an item. A group has at
/// most one batch in flight, and an item without a group can overtake any other.
///
/// After an error, no batch is started. Those in flight still finish, so that the caller learns
/// their outcomes, and then the first error is returned.
pub async fn run<T, G: Ord, E>(
    items: impl IntoIterator<Item = T>,
    limits: Limits,
    describe: impl Fn(&T) -> (Option<G>, usize),
    send: impl AsyncFn(Vec<T>) -> Result<(), E>,
) -> Result<(), E> {
    let (mut ready, mut positions) = (VecDeque::<VecDeque<_>>::new(), BTreeMap::new());
    for item in items {
        let ((group, bytes), end) = (describe(&item), ready.len());
        match ready.get_mut(group.map_or(end, |it| *positions.entry(it).or_insert(end))) {
            Some(group) => group.push_back((item, bytes)),
            None => ready.push_back([(item, bytes)].into()),
        }
    }
    let (mut running, mut result, send) = (FuturesUnordered::new(), Ok(()), &send);
    loop {
        while result.is_ok() && running.len() < limits.batches && !ready.is_empty() {
            let (batch, waiting) = take_batch(&mut ready, limits);
            running.push(async move { (send(batch).await, waiting) });
        }
        let Some((sent, waiting)) = running.next().await else {
            return result;
        };
        result = result.and(sent);
        ready.extend(waiting);
    }
}

/// The items of one group, with their sizes.
type Group<T> = VecDeque<(T, usize)>;

/// Returns the next batch, and the remaining items of its groups, which must wait for it.
fn take_batch<T>(ready: &mut VecDeque<Group<T>>, limits: Limits) -> (Vec<T>, Vec<Group<T>>) {
    let (mut batch, mut waiting, mut bytes) = (Vec::new(), Vec::new(), 0);
    while let Some(mut group) = ready.pop_front() {
        let start = batch.len();
        while batch.len() < limits.items.min(start + limits.items_per_group)
            && let Some((item, size)) =
                group.pop_front_if(|it| batch.is_empty() || bytes + it.1 <= limits.bytes)
        {
            batch.push(item);
            bytes += size;
        }
        if batch.len() == start {
            ready.push_front(group);
            break;
        }
        waiting.extend((!group.is_empty()).then_some(group));
    }
    (batch, waiting)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::cell::{Cell, RefCell};
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    /// The group, the size, and the number of turns for which a batch that starts with the item runs.
    type Item = (Option<u8>, usize, u8);

    /// Checks each batch when it starts. Returns the result, the items that were sent and the highest
    /// number of batches in flight. The batch that holds the item `failing` fails.
    fn simulate(
        items: &[Item],
        limits: Limits,
        failing: usize,
    ) -> (Result<(), ()>, BTreeSet<usize>, usize) {
        let (started, finished) = (RefCell::new(BTreeSet::new()), RefCell::new(BTreeSet::new()));
        let (running, peak, has_failed) = (Cell::new(0), Cell::new(0), Cell::new(false));
        let late = Cell::new(0);
        let send = async |batch: Vec<usize>| {
            late.set(late.get() + usize::from(has_failed.get()));
            running.set(running.get() + 1);
            peak.set(peak.get().max(running.get()));
            assert!((1..=limits.items).contains(&batch.len()));
            let bytes: usize = batch.iter().map(|it| items[*it].1).sum();
            assert!(batch.len() == 1 || bytes <= limits.bytes);
            for (position, &index) in batch.iter().enumerate() {
                assert!(started.borrow_mut().insert(index), "{index} was sent twice");
                let is_peer =
                    |it: &usize| items[index].0.is_some() && items[*it].0 == items[index].0;
                let unfinished =
                    (0..index).filter(|it| is_peer(it) && !finished.borrow().contains(it));
                let earlier = Vec::from_iter(batch[..position].iter().copied().filter(is_peer));
                assert_eq!(
                    Vec::from_iter(unfinished),
                    earlier,
                    "{index} is out of order"
                );
                assert!(earlier.len() < limits.items_per_group);
            }
            for _ in 0..items[batch[0]].2 {
                tokio::task::yield_now().await;
            }
            running.set(running.get() - 1);
            if batch.contains(&failing) {
                has_failed.set(true);
                return Err(());
            }
            finished.borrow_mut().extend(batch);
            Ok(())
        };
        let describe = |index: &usize| (items[*index].0, items[*index].1);
        let result = crate::block_on(run(0..items.len(), limits, describe, send)).unwrap();
        assert_eq!(running.get(), 0, "a batch was abandoned");
        // A batch that was already taken may be polled for the first time after the failure.
        assert!(late.get() < limits.batches);
        (result, finished.take(), peak.get())
    }

    fn config() -> ProptestConfig {
        let seed = std::env::var("SQUORUM_SEED").map_or(1, |it| it.parse().unwrap());
        let is_long = std::env::var_os("SQUORUM_LONG").is_some();
        ProptestConfig {
            rng_seed: RngSeed::Fixed(seed),
            cases: if is_long { 20_000 } else { 256 },
            ..ProptestConfig::default()
        }
    }

    proptest! {
        #![proptest_config(config())]

        #[test]
        fn each_item_is_sent_once_in_order_and_within_the_limits(
            items in prop::collection::vec((prop::option::of(0..6_u8), 0..12_usize, 0..4_u8), 0..60),
            (batches, size, items_per_group, bytes) in (1..6_usize, 1..6_usize, 1..6_usize, 0..30_usize),
            failing in 0..120_usize,
        ) {
            let limits = Limits { batches, items: size, items_per_group, bytes };
            let (result, sent, peak) = simulate(&items, limits, failing);
            prop_assert!(peak <= batches, "{:?}", config().rng_seed);
            prop_assert_eq!(result.is_ok(), failing >= items.len(), "{:?}", config().rng_seed);
            prop_assert_eq!(result.is_ok(), sent.len() == items.len(), "{:?}", config().rng_seed);
        }
    }

    #[test]
    fn a_long_group_does_not_hold_up_the_groups_behind_it() {
        let items = Vec::from_iter((0..400).map(|it| (Some((it / 100) as u8), 0, 1)));
        assert_eq!(simulate(&items, Limits::new(8, 10), usize::MAX).2, 4);
    }
}
