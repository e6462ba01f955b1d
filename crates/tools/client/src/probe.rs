//! Asks a server which cluster it belongs to. The request carries no credentials.

use std::time::Duration;

use http::Request;
use http::header::HOST;
use squorum_admin_api::identity::{LIVE_PATH, NodeIdentity};

use crate::aws::is_amazon;
use crate::credentials::origin_of;
use crate::runtime::outside_runtime;
use crate::transport::{NodeResponse, TIMEOUT, TlsArguments, exchange};
use crate::{Address, RequestError};

/// This is short, because a command must still work if only its other address is unreachable.
const IDENTIFY_TIMEOUT: Duration = Duration::from_secs(3);

fn ask(
    address: &Address,
    tls: &TlsArguments,
    timeout: Duration,
) -> Result<NodeResponse, RequestError> {
    let request = Request::get(LIVE_PATH).header(HOST, address.authority());
    let request = request.body(Default::default());
    let request = request.map_err(RequestError::other)?;
    outside_runtime(|| exchange(address, tls, request, timeout))
}

/// Returns `None` unless a running Squorum node answers.
pub(crate) fn identify(address: &Address, tls: &TlsArguments) -> Option<NodeIdentity> {
    if is_amazon(address) {
        return None;
    }
    ask(address, tls, IDENTIFY_TIMEOUT).ok()?.identity
}

/// Returns `true` unless the server is known to be Squorum or Amazon SQS.
pub fn is_emulator(address: &Address, tls: &TlsArguments) -> bool {
    !is_amazon(address) && identify(address, tls).is_none()
}

/// Fails if the server is unreachable, or if it reports success with a response that is not ours.
pub(crate) fn verify(address: &Address, tls: &TlsArguments) -> Result<(), RequestError> {
    let response = ask(address, tls, TIMEOUT)?;
    if (200..300).contains(&response.status) && response.body != "live\n" {
        return Err(RequestError::NotSquorum(address.clone()));
    }
    Ok(())
}

pub(crate) fn describe(address: &Address, tls: &TlsArguments) -> String {
    match identify(address, tls) {
        Some(node) => format!("the cluster {} at {address}", node.cluster),
        None => format!("the server at {address}"),
    }
}

/// Fails unless `origin`, which is the start of a queue URL, leads to the same cluster as `cluster`.
pub(crate) fn check_origin(
    origin: &Address,
    cluster: &Address,
    tls: &TlsArguments,
) -> Result<(), RequestError> {
    let is_same = |ours: NodeIdentity| match identify(origin, tls) {
        Some(theirs) => theirs.cluster == ours.cluster,
        // The public name of a cluster need not be reachable from an operator's machine.
        None => (ours.public_url.as_deref().and_then(origin_of)).as_ref() == Some(origin),
    };
    if origin == cluster
        || (is_amazon(origin) && is_amazon(cluster))
        || identify(cluster, tls).is_some_and(is_same)
    {
        return Ok(());
    }
    Err(RequestError::Other(format!(
        "the queue URL starts with {origin}, which is not a known address of {}; to use the URL's \
         cluster, set --endpoint-url {origin}, or give only the queue's name to use this one",
        describe(cluster, tls)
    )))
}
