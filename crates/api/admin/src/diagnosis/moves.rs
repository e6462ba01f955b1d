//! Explains why a move task has stalled.

use squorum_admin_api::problems::Diagnosis;
use squorum_proto::gateway::{MoveObstacle, StalledMove};

use super::queues::Subject;

impl Subject<'_> {
    pub(super) fn stalled_move(&self, stall: &StalledMove) -> Diagnosis {
        let destination = match stall.destination.as_str() {
            "" => "a destination".to_owned(),
            name => format!("the destination {name}"),
        };
        let cancel = format!("queue redrive {} --cancel", self.name);
        let repair = "Repair the nodes or disks that the cluster's status names.";
        let (reason, next_step, command) = match stall.obstacle() {
            MoveObstacle::DestinationFull => (
                format!("{destination} has reached its max-messages"),
                "Let the destination's consumers catch up, raise its max-messages with `squorum \
                 queue set`, or cancel the redrive.",
                cancel,
            ),
            MoveObstacle::Quota => (
                format!("the account of {destination} has reached its storage quota"),
                "Free some of that account's storage, or cancel the redrive.",
                cancel,
            ),
            MoveObstacle::DestinationUnavailable => (
                format!("a shard of {destination} is unavailable or out of disk space"),
                repair,
                "status".to_owned(),
            ),
            MoveObstacle::SourceUnavailable => (
                "a shard of this queue is unavailable".to_owned(),
                repair,
                format!("status --queue {}", self.name),
            ),
            MoveObstacle::DiskFull => (
                "a disk that stores this queue is full".to_owned(),
                "Consume or purge some messages, or enlarge the disks that the cluster's status \
                 names.",
                "status".to_owned(),
            ),
            MoveObstacle::Unspecified => (
                "it has met an obstacle that only a newer node can describe".to_owned(),
                "Ask an upgraded node, or cancel the redrive.",
                cancel,
            ),
        };
        let cause = format!("The move task of this queue is waiting, because {reason}.");
        self.diagnosis(cause, next_step, Some(command))
    }
}
