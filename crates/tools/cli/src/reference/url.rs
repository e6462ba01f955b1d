//! Finds the region of a queue URL, which usually specifies only an account and a name.
//!
//! A user who pastes a URL means one particular queue. Assuming the default region could select
//! another queue of the same name.

use squorum_admin_api::queues::{LIMIT, QueueList};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::complain;
use squorum_client::reference::Reference;
use squorum_client::transport::TIMEOUT;

use crate::connection::Connection;
use crate::resource::Resource;

/// Returns `true` for a URL of an unknown region.
pub(super) fn lacks_region(reference: &Reference) -> bool {
    reference.origin.is_some() && reference.region.is_none()
}

/// Returns the only queue that has the account and name of `assumed`, or `assumed` if there is none.
pub(super) fn locate(connection: &Connection, assumed: Resource) -> Result<Resource, RequestError> {
    let found = (connection.admin()).and_then(|admin| in_all_regions(admin, &assumed));
    let found = found.map_err(|error| {
        RequestError::Other(format!(
            "the URL does not include a region, so name the queue as {}/REGION/{} or by its ARN; \
             the region cannot be looked up: {error}",
            assumed.account, assumed.name
        ))
    })?;
    match found.as_slice() {
        [] => Ok(assumed),
        [only] => Ok(announce(only, &assumed)),
        several => Err(RequestError::Other(ambiguity(several))),
    }
}

/// Like [`locate`], but only warns about an ambiguous URL, which suffices for reading.
pub(super) fn locate_for_reading(admin: &AdminClient, assumed: Resource) -> Resource {
    let found = in_all_regions(admin, &assumed).unwrap_or_default();
    match found.as_slice() {
        [] => assumed,
        [only] => announce(only, &assumed),
        several => {
            complain(format!("squorum: warning: {}", ambiguity(several)));
            assumed
        }
    }
}

fn announce(found: &Resource, assumed: &Resource) -> Resource {
    if found != assumed {
        complain(format!("The URL refers to {}.", found.qualified()));
    }
    found.clone()
}

fn ambiguity(queues: &[Resource]) -> String {
    let names = queues.iter().map(|it| format!("\n  {}", it.qualified()));
    format!(
        "the URL does not include a region, and matches {} queues; use one of these names:{}",
        queues.len(),
        String::from_iter(names)
    )
}

fn in_all_regions(admin: &AdminClient, queue: &Resource) -> Result<Vec<Resource>, RequestError> {
    let (account, name, limit) = (&queue.account, &queue.name, LIMIT.end());
    let path = format!("/queues?order=name&limit={limit}&account={account}&search={name}");
    let list: QueueList = admin.get(&path, TIMEOUT)?;
    if list.queue_count > list.queues.len() {
        return Err(RequestError::other("too many queues have a similar name"));
    }
    let queues = list.queues.iter().filter_map(Resource::of_summary);
    Ok(queues.filter(|it| it.name == *name).collect())
}
