//! Calls the Kubernetes API server with the pod's service account.

use std::path::Path;

use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use hyper::{Method, Request};
use serde_json::{Value, json};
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

/// Returns a StatefulSet in this pod's namespace, or `None` if it does not exist.
pub(super) fn stateful_set(name: &str) -> Result<Option<Value>, RequestError> {
    let (namespace, name) = (read("namespace")?, percent_encode(name));
    match get(&format!(
        "/apis/apps/v1/namespaces/{namespace}/statefulsets/{name}"
    )) {
        Err(RequestError::Rejected { status: 404, .. }) => Ok(None),
        found => found.map(Some),
    }
}

/// Returns the number of replicas of a StatefulSet in this pod's namespace, or 0 if it does not exist.
pub(super) fn replicas(name: &str) -> Result<u64, RequestError> {
    let replicas = stateful_set(name)?.map_or(Some(0), |it| it["spec"]["replicas"].as_u64());
    replicas.ok_or_else(|| RequestError::other("the StatefulSet has no number of replicas"))
}

/// Creates a Secret with one key in this pod's namespace. Returns `false` if it already exists.
pub(super) fn create_secret(name: &str, key: &str, text: &str) -> Result<bool, RequestError> {
    // Argo CD could prune a Secret that has the release's instance label.
    let metadata = json!({"name": name, "labels": {"app.kubernetes.io/name": "squorum"}});
    let secret = json!({"metadata": metadata, "stringData": {key: text}});
    let path = format!("/api/v1/namespaces/{}/secrets", read("namespace")?);
    match call(Method::POST, &path, secret.to_string().into()) {
        Err(RequestError::Rejected { status: 409, .. }) => Ok(false),
        created => created.map(|_| true),
    }
}

fn get(path: &str) -> Result<Value, RequestError> {
    call(Method::GET, path, Bytes::new())
}

fn call(method: Method, path: &str, body: Bytes) -> Result<Value, RequestError> {
    let address = address().ok_or_else(|| {
        RequestError::other(
            "KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is missing or invalid; this command \
             works only in a pod",
        )
    })?;
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header(CONTENT_TYPE, "application/json")
        .header(HOST, address.authority())
        .header(AUTHORIZATION, format!("Bearer {}", read("token")?))
        .body(body)
        .map_err(RequestError::other)?;
    let ca = Some(Path::new(SERVICE_ACCOUNT).join("ca.crt"));
    let response = exchange(&address, &TlsArguments { ca }, request, TIMEOUT)?;
    let body: Value = serde_json::from_slice(&response.body)
        .map_err(|error| RequestError::InvalidResponse(address, error.to_string()))?;
    match response.status {
        200 | 201 => Ok(body),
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
