//! Chooses the port, the credentials and the region for a command's SQS and SNS requests. A node
//! also serves these APIs at `/aws` on its admin port.

mod errors;

use clap::Args;
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_admin_api::session::{AWS_PATH, AuthenticationMode};
use squorum_client::admin::AdminClient;
use squorum_client::aws::{CallError, Client, Element, Service, aws_region};
use squorum_client::credentials::Signer;
use squorum_client::transport::{CONNECTION_HEADING, TlsArguments, parse_endpoint};
use squorum_client::{Address, RequestError, block_on};
use squorum_types::AccountId;

pub(crate) use self::errors::CHECK_CLUSTER;
use crate::resource::{Resource, defaults};

/// The connection flags of the commands that call both the admin API and the AWS APIs.
#[derive(Debug, Args)]
pub(crate) struct Connection {
    #[command(flatten)]
    pub(crate) admin: AdminClient,

    /// URL of the cluster's SQS port, needed only if the node runs with --console off
    #[arg(long, global = true, value_name = "URL", value_parser = parse_endpoint)]
    #[arg(help_heading = CONNECTION_HEADING)]
    endpoint_url: Option<Address>,
}

impl Connection {
    /// Calls an SQS action that takes the URL of `queue` in addition to `input`.
    pub(crate) fn on_queue<T: DeserializeOwned>(
        &self,
        queue: &Resource,
        action: &str,
        mut input: Value,
    ) -> Result<T, RequestError> {
        input["QueueUrl"] = format!("{}/{}/{}", self.address(), queue.account, queue.name).into();
        self.sqs(queue, action, &input)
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

    /// Returns `false` if the user named an SQS port, in which case the admin port may be absent.
    pub(crate) fn uses_admin_port(&self) -> bool {
        self.endpoint_url.is_none()
    }

    /// Returns `true` if the user named a host of Amazon SQS.
    pub(crate) fn is_aws(&self) -> bool {
        self.endpoint_url.as_ref().and_then(aws_region).is_some()
    }

    /// Returns the account in which the user's requests create and look up names.
    pub(crate) fn own_account(&self) -> Result<AccountId, RequestError> {
        if self.endpoint_url.is_none() {
            return defaults::account(&self.admin);
        }
        defaults::account_from(|| {
            let Some(signer) = self.signer()? else {
                return Ok(None);
            };
            match self.send(signer, Client::caller_identity) {
                Ok(identity) => Ok(AccountId::parse(identity.text_of("Account"))),
                Err(CallError::InvalidResponse(_)) => Ok(None),
                Err(error) => Err(errors::explain(self, error, true)),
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
        self.send(signer, request).map_err(|error| {
            let error = errors::explain(self, error, has_credentials);
            match errors::is_missing(&error, action) {
                true => resource.missing(self.uses_admin_port().then_some(&self.admin)),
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
        let session = self.uses_admin_port().then(|| self.admin.session());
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
        let signer = match &self.endpoint_url {
            Some(endpoint) => Signer::load(endpoint, self.admin.tls().ca_file().as_deref()),
            None => self.admin.signer(),
        };
        signer.map_err(|error| RequestError::Other(format!("cannot load the credentials: {error}")))
    }

    fn send<T>(
        &self,
        signer: Signer,
        request: impl AsyncFnOnce(&Client) -> Result<T, CallError>,
    ) -> Result<T, CallError> {
        let path = self.endpoint_url.as_ref().map_or(AWS_PATH, |_| "/");
        call_node(self.address(), path, self.admin.tls(), signer, request)
    }

    fn address(&self) -> &Address {
        self.endpoint_url.as_ref().unwrap_or(self.admin.address())
    }
}

/// Makes one attempt at an AWS request, and waits for its result.
pub(crate) fn call_node<T>(
    address: &Address,
    path: &'static str,
    tls: &TlsArguments,
    signer: Signer,
    request: impl AsyncFnOnce(&Client) -> Result<T, CallError>,
) -> Result<T, CallError> {
    let ca = address.is_encrypted.then(|| tls.ca_file()).flatten();
    let client = Client::of_node(address, path, ca.as_deref(), signer)?;
    block_on(request(&client))
        .map_err(|error| CallError::Setup(format!("cannot start the async runtime: {error}")))?
}
