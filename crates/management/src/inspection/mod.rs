//! Shows operators the messages and message groups of a queue, and acts on the messages that they
//! select. It also gathers the denied requests and the running jobs of all members.

pub(crate) mod denials;
mod groups;
mod jobs;
mod locate;
mod peek;
mod search;
mod selected;

use std::sync::Arc;

use squorum_host::Node;

pub use self::groups::{GroupOverview, GroupPosition, GroupsOverview};
pub use self::locate::PartitionPlacement;
pub use self::search::{IdStart, TextSearch};
pub use self::selected::{DeadLetterSource, MessageAddress, Selection, SelectionResults};

/// Reads from the leaders of a queue's partitions and from the other members.
#[derive(Debug)]
pub struct Inspector {
    pub(crate) node: Arc<Node>,
}
