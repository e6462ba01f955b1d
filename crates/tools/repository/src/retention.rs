//! Decides which backups `prune` keeps.

use std::collections::BTreeMap;

use bytes::Bytes;
use squorum_types::Timestamp;

use crate::BackupId;

/// Selects the backups to keep. A backup is kept if any rule selects it, or if there are no rules.
/// The newest backup of each cluster is always kept, and so are the newest one that lacks no message
/// body and any backup that a user has named.
#[derive(Clone, Copy, Debug, Default)]
pub struct Retention {
    /// Keeps this many of each cluster's newest backups.
    pub last: Option<usize>,
    /// Keeps the backups that were taken at or after this time.
    pub since: Option<Timestamp>,
}

impl Retention {
    /// Returns `true` if a backup has expired, given the number of newer ones of its cluster.
    fn is_expired(self, id: &BackupId, newer: usize) -> bool {
        let has_rule = self.last.is_some() || self.since.is_some();
        let is_selected = self.last.is_some_and(|last| newer < last)
            || self.since.is_some_and(|since| !id.is_before(since));
        has_rule && !is_selected && newer > 0 && id.is_generated()
    }
}

/// Applies a [`Retention`] to the backups of a target, which must be presented newest first.
pub(crate) struct Selection {
    retention: Retention,
    clusters: BTreeMap<Bytes, Tally>,
}

struct Tally {
    newest: BackupId,
    backups: usize,
    has_complete_backup: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Decision {
    Keep,
    /// The backup can be deleted if the given one, which is its cluster's newest, can be restored.
    ReplacedBy(BackupId),
}

impl Selection {
    pub(crate) fn new(retention: Retention) -> Selection {
        Selection {
            retention,
            clusters: BTreeMap::new(),
        }
    }

    /// Decides about the next backup. It is complete if it lacks no message body.
    pub(crate) fn next(&mut self, id: &BackupId, cluster: &Bytes, is_complete: bool) -> Decision {
        let tally = self.clusters.entry(cluster.clone()).or_insert(Tally {
            newest: id.clone(),
            backups: 0,
            has_complete_backup: false,
        });
        let is_needed = is_complete && !tally.has_complete_backup;
        let is_expired = self.retention.is_expired(id, tally.backups);
        tally.backups += 1;
        tally.has_complete_backup |= is_complete;
        match is_expired && !is_needed {
            true => Decision::ReplacedBy(tally.newest.clone()),
            false => Decision::Keep,
        }
    }

    /// Returns `true` if the next backup, whose cluster is unknown, has expired in every cluster that
    /// has a newer one.
    pub(crate) fn is_expired_everywhere(&self, id: &BackupId) -> bool {
        let fewest = self.clusters.values().map(|tally| tally.backups).min();
        self.retention.is_expired(id, fewest.unwrap_or(0))
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    /// The time of a backup, its cluster, and whether it is complete.
    type Backup = (u64, u8, bool);

    fn id(at: u64) -> BackupId {
        BackupId::new(Timestamp(at), b"")
    }

    fn kept(retention: Retention, backups: &[Backup]) -> Vec<Backup> {
        let mut selection = Selection::new(retention);
        let mut kept = Vec::from_iter(backups.iter().rev().copied());
        kept.retain(|&(at, cluster, is_complete)| {
            selection.next(&id(at), &vec![cluster].into(), is_complete) == Decision::Keep
        });
        kept.reverse();
        kept
    }

    #[test]
    fn a_backup_is_kept_if_any_rule_selects_it() {
        let backups = [1000, 2000, 3000, 4000].map(|at| (at, 0, true));
        let expired = |last, since: Option<u64>| {
            let since = since.map(Timestamp);
            backups.len() - kept(Retention { last, since }, &backups).len()
        };
        assert_eq!(expired(None, None), 0);
        assert_eq!(expired(Some(3), None), 1);
        assert_eq!(expired(Some(9), None), 0);
        assert_eq!(expired(None, Some(3000)), 2);
        assert_eq!(expired(Some(3), Some(3000)), 1);
        assert_eq!(expired(Some(1), Some(2000)), 1);
        assert_eq!(expired(None, Some(9000)), 3, "the newest backup stays");
    }

    #[test]
    fn clusters_do_not_affect_each_other() {
        let count = std::env::var_os("SQUORUM_LONG").map_or(500, |_| 100_000);
        let seed = std::env::var("SQUORUM_SEED").map(|it| it.parse().expect("a number"));
        for seed in seed.map_or(0..count, |seed: u64| seed..seed + 1) {
            let random = &mut StdRng::seed_from_u64(seed);
            let times = 0..random.random_range(0..20);
            let backups = times.map(|at| (at, random.random_range(0..3), random.random()));
            let backups: Vec<Backup> = backups.collect();
            let (last, since) = (random.random_range(1..6), random.random_range(0..25));
            let retention = Retention {
                last: random.random_bool(0.7).then_some(last),
                since: random.random_bool(0.5).then_some(Timestamp(since)),
            };
            let all_kept = kept(retention, &backups);
            assert_eq!(kept(retention, &all_kept), all_kept, "SQUORUM_SEED={seed}");
            for cluster in 0..3 {
                let own = |all: &[Backup]| {
                    Vec::from_iter(all.iter().copied().filter(|it| it.1 == cluster))
                };
                let (before, after) = (own(&backups), own(&all_kept));
                assert_eq!(after, kept(retention, &before), "SQUORUM_SEED={seed}");
                let newest = before.iter().rev().take(retention.last.unwrap_or(1));
                let mut needed = newest.chain(before.iter().rfind(|it| it.2));
                assert!(needed.all(|it| after.contains(it)), "SQUORUM_SEED={seed}");
            }
        }
    }

    #[test]
    fn a_backup_of_an_unknown_cluster_expires_last() {
        let (last, since) = (Some(2), None);
        let mut selection = Selection::new(Retention { last, since });
        let mut expired = vec![selection.is_expired_everywhere(&id(1))];
        for (at, cluster) in [(9, "new"), (8, "new"), (7, "lost"), (6, "lost")] {
            selection.next(&id(at), &cluster.into(), true);
            expired.push(selection.is_expired_everywhere(&id(1)));
        }
        assert_eq!(expired, [false, false, true, false, true]);
    }
}
