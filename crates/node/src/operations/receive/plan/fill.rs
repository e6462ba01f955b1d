//! Tops up a receive on a FIFO queue, whose message groups are spread across its partitions.

use squorum_types::PartitionId;

/// Decides how many messages to request from each partition in order to get `missing` more in
/// total. The split is based on how many message groups each partition has ready for delivery.
pub(super) fn shares(
    groups: impl Iterator<Item = (PartitionId, u64)>,
    mut missing: u32,
) -> Vec<(PartitionId, u32)> {
    let mut shares = Vec::new();
    for (partition, groups) in groups {
        let share = missing.min(u32::try_from(groups).unwrap_or(u32::MAX));
        missing -= share;
        shares.extend((share > 0).then_some((partition, share)));
    }
    if let Some((_, first)) = shares.first_mut() {
        // So far we have requested one message per group, but a group can contain more than one.
        *first += missing;
    }
    shares
}

#[cfg(test)]
mod tests {
    use squorum_types::QueueId;

    use super::*;

    #[test]
    fn shares_never_exceed_the_requested_count() {
        let shares = |groups: &[u64], missing| {
            let partitions = (0..).map(|index| PartitionId {
                queue: QueueId(1),
                index,
            });
            let shares = shares(partitions.zip(groups.iter().copied()), missing);
            let shares = shares.into_iter().map(|(it, share)| (it.index, share));
            shares.collect::<Vec<_>>()
        };
        assert_eq!(shares(&[0, 1, 2, 0], 9), [(1, 7), (2, 2)]);
        assert_eq!(shares(&[1, 20, 3], 9), [(0, 1), (1, 8)]);
        assert_eq!(shares(&[0, 0], 9), []);
    }
}
