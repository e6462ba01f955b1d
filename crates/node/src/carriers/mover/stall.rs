//! Decides why a move task makes no progress.

use squorum_proto::gateway::MoveObstacle;
use squorum_types::QueueId;

use super::routes::Destination;

/// The state in which the last step has left a task.
#[derive(Clone, Copy, Debug)]
pub(super) struct Situation<'a> {
    /// Whether every partition of the dead-letter queue has responded.
    pub(super) is_source_available: bool,
    /// Whether some of the task's messages are in transit.
    pub(super) has_transfers: bool,
    pub(super) is_over_quota: bool,
    /// Whether a disk that stores the dead-letter queue has no usable space.
    pub(super) is_disk_full: bool,
    /// A destination that could not take a message. Shards below feature level 18 report none.
    pub(super) blocked_queue: Option<QueueId>,
    pub(super) destinations: &'a [Destination],
}

impl<'a> Situation<'a> {
    /// Returns what the task waits for, with the destination concerned if it is known.
    pub(super) fn obstacle(self) -> Option<(MoveObstacle, Option<&'a Destination>)> {
        let mut destinations = self.destinations.iter();
        if !self.is_source_available {
            return Some((MoveObstacle::SourceUnavailable, None));
        }
        if self.is_disk_full {
            return Some((MoveObstacle::DiskFull, None));
        }
        if self.has_transfers {
            let unavailable = destinations.find(|it| !it.is_available);
            return Some((MoveObstacle::DestinationUnavailable, unavailable));
        }
        if self.is_over_quota {
            return Some((MoveObstacle::Quota, destinations.next()));
        }
        let blocked = match self.blocked_queue {
            Some(queue) => destinations.find(|it| it.queue == queue)?,
            None => destinations.find(|it| it.space == 0)?,
        };
        let obstacle = match blocked.space == 0 && blocked.is_available {
            true => MoveObstacle::DestinationFull,
            false => MoveObstacle::DestinationUnavailable,
        };
        Some((obstacle, Some(blocked)))
    }
}

#[cfg(test)]
mod tests {
    use MoveObstacle::{
        DestinationFull, DestinationUnavailable, DiskFull, Quota, SourceUnavailable,
    };

    use super::*;

    #[test]
    fn the_obstacle_names_the_destination_that_the_task_waits_for() {
        let destinations = [(1, 0, true), (2, 0, true), (3, 0, false), (4, 9, true)];
        let destinations = destinations.map(|(queue, space, is_available)| Destination {
            queue: QueueId(queue),
            name: String::new(),
            space,
            is_available,
            is_over_quota: false,
        });
        let find = |change: fn(&mut Situation<'_>)| {
            let mut situation = Situation {
                is_source_available: true,
                has_transfers: false,
                is_over_quota: false,
                is_disk_full: false,
                blocked_queue: None,
                destinations: &destinations,
            };
            change(&mut situation);
            let (obstacle, destination) = situation.obstacle()?;
            Some((obstacle, destination.map_or(0, |it| it.queue.0)))
        };
        assert_eq!(find(|_| ()), Some((DestinationFull, 1)));
        assert_eq!(find(|it| it.destinations = &it.destinations[3..]), None);
        assert_eq!(
            find(|it| it.blocked_queue = Some(QueueId(2))),
            Some((DestinationFull, 2))
        );
        assert_eq!(
            find(|it| it.blocked_queue = Some(QueueId(3))),
            Some((DestinationUnavailable, 3))
        );
        assert_eq!(
            find(|it| it.has_transfers = true),
            Some((DestinationUnavailable, 3))
        );
        assert_eq!(find(|it| it.is_over_quota = true), Some((Quota, 1)));
        assert_eq!(find(|it| it.is_disk_full = true), Some((DiskFull, 0)));
        assert_eq!(
            find(|it| it.is_source_available = false),
            Some((SourceUnavailable, 0))
        );
    }
}
