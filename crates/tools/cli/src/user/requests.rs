//! The IAM requests of `squorum user`, and the errors of its subcommands.

use std::path::PathBuf;

use squorum_admin_api::session::AWS_PATH;
use squorum_client::aws::{CallError, Client, Element, Service};
use squorum_client::connection::ConnectionArguments;
use squorum_client::credentials::{CredentialsError, Signer};
use squorum_client::transport::while_throttled;
use squorum_client::{Address, RequestError};
use thiserror::Error;

use crate::connection::call_node;

/// Maximum number of pages to fetch when listing items. No account can hold enough items to reach
/// this limit.
const PAGES_MAX: usize = 100;
const PAGE_LENGTH: &str = "1000";

#[derive(Debug, Error)]
pub(super) enum IamError {
    #[error(
        "the new access key was deleted again because it could not be written to standard \
         output: {0}"
    )]
    NotPrinted(std::io::Error),
    #[error(
        "cannot write the new access key to standard output: {error}; delete the key with \
         `squorum user remove-key {id}`"
    )]
    NotPrintedOrDeleted { id: String, error: std::io::Error },
    #[error(
        "no credentials found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or set \
         AWS_PROFILE to a profile in ~/.aws/credentials; if the cluster has no access keys \
         yet, run `squorum secure --prepare`"
    )]
    NoCredentials,
    #[error(
        "the admin port does not serve the IAM API, because the node runs with --console off; \
         use --endpoint-url with the URL of the SQS port"
    )]
    NotOnAdminPort,
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error("cannot format the output as JSON: {0}")]
    Json(#[from] serde_json::Error),
    #[error("invalid IAM response: {0}")]
    InvalidResponse(String),
    #[error(
        "user {0} already has the maximum of two access keys; run `squorum user list` to \
         see when each was last used, and delete one with `squorum user remove-key ID`"
    )]
    KeyLimit(String),
}

impl IamError {
    pub(super) fn has_code(&self, expected: &str) -> bool {
        matches!(self, IamError::Request(error) if error.has_code(expected))
    }
}

#[derive(Debug)]
pub(super) struct Iam {
    address: Address,
    path: &'static str,
    ca: Option<PathBuf>,
    signer: Signer,
}

impl Iam {
    /// Uses the SQS port if it can be found, because the admin port may not serve the IAM API.
    pub(super) fn new(connection: &ConnectionArguments) -> Result<Iam, IamError> {
        let ca = connection.ca_file();
        let (address, path, signer) = match connection.endpoint() {
            Ok(address) => (address.clone(), "/", Signer::load(&address, ca.as_deref())?),
            Err(_) => {
                let admin = connection.admin()?;
                (admin.address().clone(), AWS_PATH, admin.signer()?)
            }
        };
        let signer = signer.ok_or(IamError::NoCredentials)?;
        Ok(Iam {
            address,
            path,
            ca,
            signer,
        })
    }

    /// Calls an IAM action and returns its result, which is empty if the action has no result.
    pub(super) fn call(
        &self,
        action: &str,
        parameters: &[(&str, &str)],
    ) -> Result<Element, IamError> {
        while_throttled(
            || self.call_once(action, parameters),
            |result| result.as_ref().is_err_and(|it| it.has_code("Throttling")),
        )
    }

    fn call_once(&self, action: &str, parameters: &[(&str, &str)]) -> Result<Element, IamError> {
        let (ca, signer) = (self.ca.clone(), self.signer.clone());
        let query = async |client: &Client| client.query(Service::Iam, action, parameters).await;
        match call_node(&self.address, self.path, ca, signer, query) {
            Err(CallError::Status {
                status: 401 | 404 | 405,
                ..
            }) if self.path == AWS_PATH => Err(IamError::NotOnAdminPort),
            result => Ok(result.map_err(|error| error.at(&self.address))?),
        }
    }

    /// Returns the IDs of the active access keys of a user, or of the caller if `user` is empty.
    pub(super) fn active_keys(&self, user: &[(&str, &str)]) -> Result<Vec<String>, IamError> {
        let keys = self.list("ListAccessKeys", user, "AccessKeyMetadata")?;
        let active = keys.iter().filter(|it| it.text_of("Status") == "Active");
        active.map(|it| text(it, "AccessKeyId")).collect()
    }

    /// Calls a paginated action and returns all items. `name` is the response field that contains
    /// them.
    pub(super) fn list(
        &self,
        action: &str,
        parameters: &[(&str, &str)],
        name: &str,
    ) -> Result<Vec<Element>, IamError> {
        let mut items = Vec::new();
        let mut marker: Option<String> = None;
        for _ in 0..PAGES_MAX {
            let mut parameters = parameters.to_vec();
            parameters.push(("MaxItems", PAGE_LENGTH));
            parameters.extend(marker.as_deref().map(|marker| ("Marker", marker)));
            let page = self.call(action, &parameters)?;
            if page.child(name).is_none() {
                return Err(IamError::InvalidResponse(format!(
                    "{action} did not return {name}"
                )));
            }
            marker = page.child("Marker").map(|it| it.text.clone());
            items.extend(page.into_child(name).children);
            if marker.is_none() {
                return Ok(items);
            }
        }
        Err(IamError::InvalidResponse(format!(
            "the results of {action} exceed the limit of {PAGES_MAX} pages"
        )))
    }
}

/// Returns the text of a required field of a response.
pub(super) fn text(parent: &Element, name: &str) -> Result<String, IamError> {
    let text = parent.child(name).map(|field| field.text.clone());
    text.ok_or_else(|| IamError::InvalidResponse(format!("the field {name} is missing")))
}
