//! A queue, topic or schedule whose account and region are known.

pub(crate) mod defaults;

use std::fmt;

use squorum_admin_api::queues::{LIMIT, QueueList, QueueSummary};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::reference::{Kind, Reference};
use squorum_client::transport::TIMEOUT;
use squorum_types::{AccountId, QueueName, Region, printable};

/// Maximum number of queues that an error suggests.
const SUGGESTIONS_MAX: usize = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Resource {
    pub(crate) kind: Kind,
    pub(crate) account: AccountId,
    pub(crate) region: Region,
    /// A valid name, which needs no escaping in URLs, shells or terminals.
    pub(crate) name: String,
}

impl Resource {
    /// Returns the queue of a summary, or `None` if the node sent an invalid name.
    pub(crate) fn of_summary(queue: &QueueSummary) -> Option<Resource> {
        let text = format!("{}/{}/{}", queue.account, queue.region, queue.name);
        Resource::parse(Kind::Queue, &text)
    }

    /// Parses an ARN or another form that includes the account and the region.
    pub(crate) fn parse(kind: Kind, text: &str) -> Option<Resource> {
        let reference = Reference::parse(kind, text).ok()?;
        Some(Resource {
            kind,
            account: reference.account?,
            region: reference.region?,
            name: reference.name,
        })
    }

    pub(crate) fn arn(&self) -> String {
        let (partition, service) = (self.region.partition(), self.kind.service());
        let (region, account, name) = (&self.region, &self.account, &self.name);
        format!("arn:{partition}:{service}:{region}:{account}:{name}")
    }

    pub(crate) fn is_fifo(&self) -> bool {
        self.name.ends_with(QueueName::FIFO_SUFFIX)
    }

    /// Returns the path and query string of an admin API route. `suffix` is the part of the path
    /// after the name, such as `/messages`.
    pub(crate) fn path(&self, suffix: &str) -> String {
        let (kind, account, name) = (self.kind, &self.account, &self.name);
        format!("/{kind}s/{account}/{name}{suffix}?region={}", self.region)
    }

    /// Returns the error for a resource that does not exist. It includes the name, account and
    /// region, because a mistake in any of them has the same result. With `admin`, it also
    /// suggests queues of the same name.
    pub(crate) fn missing(&self, admin: Option<&AdminClient>) -> RequestError {
        let kind = self.kind;
        let next_step = match admin.map_or(Vec::new(), |it| self.namesakes(it)).as_slice() {
            [] => format!("run `squorum {kind} list` to see all {kind}s"),
            others => format!("did you mean {}?", others.join(" or ")),
        };
        RequestError::Other(format!(
            "the {kind} does not exist: there is no {kind} {:?} in account {} and region {}; \
             {next_step}",
            self.name, self.account, self.region
        ))
    }

    /// Explains the failure of a request that scans the messages of this queue.
    pub(crate) fn explain_scan_error(
        &self,
        admin: &AdminClient,
        error: RequestError,
    ) -> RequestError {
        match error {
            RequestError::Rejected { status: 404, .. } => self.missing(Some(admin)),
            other => other,
        }
    }

    /// Returns the queues that have the same name in another account or region.
    fn namesakes(&self, admin: &AdminClient) -> Vec<String> {
        if self.kind != Kind::Queue {
            return Vec::new();
        }
        let path = format!("/queues?limit={}&search={}", LIMIT.end(), self.name);
        let list: QueueList = admin.get(&path, TIMEOUT).unwrap_or_default();
        let queues = list.queues.iter().filter_map(Resource::of_summary);
        let others = queues.filter(|it| it.name == self.name && it != self);
        Vec::from_iter(others.take(SUGGESTIONS_MAX).map(|it| it.qualified()))
    }

    /// Returns `ACCOUNT/REGION/NAME`, which does not depend on the user's defaults.
    pub(crate) fn qualified(&self) -> String {
        format!("{}/{}/{}", self.account, self.region, self.name)
    }
}

/// Returns the shortest text that refers to a listed queue on the user's command line.
pub(crate) fn display_name(queue: &QueueSummary) -> String {
    let escaped = || printable::line(&queue.display_name()).into_owned();
    Resource::of_summary(queue).map_or_else(escaped, |it| it.to_string())
}

/// Writes the name if it refers to this resource on the user's command line, and
/// `ACCOUNT/REGION/NAME` otherwise.
impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.account == defaults::known_account() && self.region == defaults::region() {
            true => f.pad(&self.name),
            false => f.pad(&self.qualified()),
        }
    }
}
