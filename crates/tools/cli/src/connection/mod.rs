//! Chooses the port, the credentials and the region for a command's SQS and SNS requests. A node
//! also serves these APIs at `/aws` on its admin port.

mod errors;

use std::path::PathBuf;

use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_admin_api::session::{AWS_PATH, AuthenticationMode};
use squorum_client::admin::AdminClient;
use squorum_client::aws::{CallError, Client, Element, Service, aws_region};
use squorum_client::connection::ConnectionArguments;
use squorum_client::credentials::Signer;
use squorum_client::reference::Reference;
use squorum_client::{Address, RequestError, block_on_request};
use squorum_types::AccountId;

pub(crate) use self::errors::CHECK_CLUSTER;
use crate::resource::{Resource, defaults};

/// The connection of the commands that call both the admin API and the AWS APIs.
#[derive(Debug, Args)]
pub(crate) struct Connection {
    #[command(flatten)]
    pub(crate) flags: ConnectionArguments,
}

impl Connection {
    pub(crate) fn admin(&self) -> Result<&AdminClient, RequestError> {
        self.flags.admin()
    }

    /// Fails if `reference` is the URL of a queue in another cluster.
    pub(crate) fn check_reference(&self, reference: &Reference) -> Result<(), RequestError> {
        if self.uses_admin_port() {
            return self.admin()?.check_reference(reference);
        }
        self.flags.check_reference(reference)
    }

    /// Calls an SQS action that takes the URL of `queue` in addition to `input`.
    pub(crate) fn on_queue<T: DeserializeOwned>(
        &self,
        queue: &Resource,
        action: &str,
        mut input: Value,
    ) -> Result<T, RequestError> {
        input["QueueUrl"] = self.queue_url(queue)?.into();
        self.sqs(queue, action, &input)
    }

    pub(crate) fn queue_url(&self, queue: &Resource) -> Result<String, RequestError> {
        Ok(format!(
            "{}/{}/{}",
            self.address()?,
            queue.account,
            queue.name
        ))
    }

    /// Calls an SQS action in the region of `queue`.
    pub(crate) fn sqs<T: DeserializeOwned>(
        &self,
        queue: &Resource,
        action: &str,
        input: &Value,
    ) -> Result<T, RequestError> {
        self.call(queue, action, async |client| {
            client.sqs(action, input).await
        })
    }

    /// Calls an SNS action in the region of `topic`, and returns the element that holds its result.
    pub(crate) fn sns(
        &self,
        topic: &Resource,
        action: &str,
        parameters: &[(String, String)],
    ) -> Result<Element, RequestError> {
        self.call(topic, action, async |client| {
            client.query(Service::Sns, action, parameters).await
        })
    }

    /// Returns `false` if AWS requests go to an SQS port, because a flag names one or because no admin
    /// port belongs to it.
    pub(crate) fn uses_admin_port(&self) -> bool {
        self.flags.endpoint_flags().is_empty() && self.flags.unverified_admin().is_ok()
    }

    /// Returns `true` if the user named a host of Amazon SQS.
    pub(crate) fn is_aws(&self) -> bool {
        self.address().is_ok_and(|it| aws_region(&it).is_some())
    }

    /// Returns the account in which the user's requests create and look up names.
    pub(crate) fn own_account(&self) -> Result<AccountId, RequestError> {
        if self.uses_admin_port() {
            return defaults::account(self.admin()?);
        }
        defaults::account_from(|| {
            let Some(signer) = self.signer()? else {
                return Ok(None);
            };
            let address = self.address()?;
            match self.send(&address, signer, Client::caller_identity) {
                Ok(identity) => Ok(AccountId::parse(identity.text_of("Account"))),
                Err(CallError::InvalidResponse(_)) => Ok(None),
                Err(error) => Err(errors::explain(self, &address, error, true)),
            }
        })
    }

    /// Makes a request in the account and region of `resource`.
    pub(crate) fn call<T>(
        &self,
        resource: &Resource,
        action: &str,
        request: impl AsyncFnOnce(&Client) -> Result<T, CallError>,
    ) -> Result<T, RequestError> {
        let signer = self.signer_for(resource, action)?;
        let has_credentials = signer.is_some();
        let mut signer = signer.unwrap_or_else(|| Signer::invented(&resource.account));
        signer.region = resource.region.clone();
        let address = self.address()?;
        self.send(&address, signer, request).map_err(|error| {
            let error = errors::explain(self, &address, error, has_credentials);
            match errors::is_missing(&error, action) {
                true => resource.missing(self.admin().ok()),
                false => errors::with_uncertainty(error, action),
            }
        })
    }

    /// Returns the credentials for a request about `resource`, or `None` to use invented ones.
    ///
    /// Without authentication, an invented signature is the only way to act as another account.
    fn signer_for(
        &self,
        resource: &Resource,
        action: &str,
    ) -> Result<Option<Signer>, RequestError> {
        let (signer, own_account) = (self.signer()?, self.own_account()?);
        if signer.is_none() || resource.account == own_account {
            return Ok(signer);
        }
        let session = self.uses_admin_port().then(|| self.admin()?.session());
        match session.transpose()? {
            Some(session) if session.authentication == AuthenticationMode::Disabled => Ok(None),
            _ if action.starts_with("Create") => Err(RequestError::Other(format!(
                "cannot create a {} in account {} with an access key of account {own_account}",
                resource.kind, resource.account
            ))),
            _ => Ok(signer),
        }
    }

    fn signer(&self) -> Result<Option<Signer>, RequestError> {
        let signer = if self.uses_admin_port() {
            self.admin()?.signer()
        } else {
            Signer::load(&self.flags.endpoint()?, self.flags.ca_file().as_deref())
        };
        signer.map_err(|error| RequestError::Other(format!("cannot load the credentials: {error}")))
    }

    fn send<T>(
        &self,
        address: &Address,
        signer: Signer,
        request: impl AsyncFnOnce(&Client) -> Result<T, CallError>,
    ) -> Result<T, CallError> {
        let path = if self.uses_admin_port() {
            AWS_PATH
        } else {
            "/"
        };
        call_node(address, path, self.flags.ca_file(), signer, request)
    }

    /// Returns the port to which AWS requests go.
    pub(crate) fn address(&self) -> Result<Address, RequestError> {
        if self.uses_admin_port() {
            return Ok(self.admin()?.address().clone());
        }
        self.flags.endpoint()
    }
}

/// Makes one attempt at an AWS request, and waits for its result.
pub(crate) fn call_node<T>(
    address: &Address,
    path: &'static str,
    ca: Option<PathBuf>,
    signer: Signer,
    request: impl AsyncFnOnce(&Client) -> Result<T, CallError>,
) -> Result<T, CallError> {
    let ca = ca.filter(|_| address.is_encrypted);
    let client = Client::of_node(address, path, ca.as_deref(), signer)?;
    block_on_request(request(&client.checking_policies()))
        .map_err(|error| CallError::Setup(format!("cannot start the async runtime: {error}")))?
}
