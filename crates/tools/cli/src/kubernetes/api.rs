//! Reads objects from the Kubernetes API server with the pod's service account.

use std::path::Path;

use hyper::Request;
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, HOST};
use serde_json::Value;
use squorum_aws_client::variable;
use squorum_client::credentials::endpoint_address;
use squorum_client::transport::{TIMEOUT, TlsArguments, exchange, percent_encode};
use squorum_client::{Address, RequestError};
use squorum_encryption::secret_file;

const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// Returns the value of a label of a Kubernetes node, or an empty string if it has no such label.
pub(super) fn node_label(node: &str, label: &str) -> Result<String, RequestError> {
    let node = get(&format!("/api/v1/nodes/{}", percent_encode(node)))?;
    let value = node["metadata"]["labels"][label].as_str();
    Ok(value.unwrap_or_default().to_owned())
}

/// Returns the number of replicas of a StatefulSet in this pod's namespace, or 0 if it does not exist.
pub(super) fn replicas(stateful_set: &str) -> Result<u64, RequestError> {
    let (namespace, name) = (read("namespace")?, percent_encode(stateful_set));
    match get(&format!(
        "/apis/apps/v1/namespaces/{namespace}/statefulsets/{name}"
    )) {
        Err(RequestError::Rejected { status: 404, .. }) => Ok(0),
        found => (found?["spec"]["replicas"].as_u64())
            .ok_or_else(|| RequestError::other("the StatefulSet has no number of replicas")),
    }
}

fn get(path: &str) -> Result<Value, RequestError> {
    let address = address().ok_or_else(|| {
        RequestError::other(
            "KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is missing or invalid; this command \
             works only in a pod",
        )
    })?;
    let request = Request::get(path)
        .header(HOST, address.authority())
        .header(AUTHORIZATION, format!("Bearer {}", read("token")?))
        .body(Bytes::new())
        .map_err(RequestError::other)?;
    let ca = Some(Path::new(SERVICE_ACCOUNT).join("ca.crt"));
    let response = exchange(&address, &TlsArguments { ca }, request, TIMEOUT)?;
    let body: Value = serde_json::from_slice(&response.body)
        .map_err(|error| RequestError::InvalidResponse(address, error.to_string()))?;
    match response.status {
        200 => Ok(body),
        status => {
            let reason = body["message"].as_str().unwrap_or_default();
            let message = format!("the Kubernetes API returned {status} for {path}: {reason}");
            Err(RequestError::Rejected { status, message })
        }
    }
}

fn address() -> Option<Address> {
    let host = variable("KUBERNETES_SERVICE_HOST")?;
    let port = variable("KUBERNETES_SERVICE_PORT")?;
    endpoint_address(&match host.contains(':') {
        true => format!("https://[{host}]:{port}"),
        false => format!("https://{host}:{port}"),
    })
}

fn read(name: &str) -> Result<String, RequestError> {
    match secret_file::read_to_string(Path::new(SERVICE_ACCOUNT).join(name)) {
        Ok(text) => Ok(text.trim().to_owned()),
        Err(error) => Err(RequestError::Other(format!(
            "cannot read {SERVICE_ACCOUNT}/{name}: {error}; this command works only in a pod that \
             has a service account token"
        ))),
    }
}
