//! Decides in which order the queues are drained.

use std::collections::{BTreeMap, BTreeSet};

/// Divides the queues into stages, so that a dead-letter queue comes after every queue that uses it.
///
/// Receiving a message can move it to the source's dead-letter queue, which must therefore still be
/// waiting for its turn. Queues that form a cycle share the last stage. `queues` maps each name to
/// the name of its dead-letter queue, or to an empty string.
pub(crate) fn stages<'a>(mut queues: BTreeMap<&'a str, &'a str>) -> Vec<Vec<&'a str>> {
    let mut stages = Vec::new();
    while !queues.is_empty() {
        let used = BTreeSet::from_iter(queues.values().copied());
        let mut stage = Vec::from_iter(queues.keys().copied().filter(|it| !used.contains(it)));
        if stage.is_empty() {
            stage.extend(queues.keys());
        }
        for name in &stage {
            queues.remove(name);
        }
        stages.push(stage);
    }
    stages
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dead_letter_queues_come_last() {
        let queues = [
            ("a", ""),
            ("b", "a"),
            ("c", "b"),
            ("d", "a"),
            ("e", "other"),
        ];
        assert_eq!(
            stages(queues.into()),
            [&["c", "d", "e"][..], &["b"], &["a"]]
        );
        let cycle = [("a", "b"), ("b", "a"), ("c", "a")];
        assert_eq!(stages(cycle.into()), [&["c"][..], &["a", "b"]]);
    }
}
