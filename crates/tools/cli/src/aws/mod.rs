//! A client for the SQS and SNS APIs, which a node also serves at `/aws` on its admin port.

mod response;

use std::time::Duration;

use clap::Args;
use hyper::Request;
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HOST};
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_admin_api::session::{AWS_PATH, AuthenticationMode};
use squorum_types::AccountId;

use crate::client::{AdminClient, RequestError, TIMEOUT, percent_encode};
use crate::credentials::{Signer, endpoint_address};
use crate::reference::{Resource, defaults};
use crate::transport::{Address, CONNECTION_HEADING, NodeResponse, exchange};
use crate::xml::Element;

/// The longest long poll.
const RECEIVE_WAIT_MAX: Duration = Duration::from_secs(20);
const FORM: &str = "application/x-www-form-urlencoded; charset=utf-8";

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

fn parse_endpoint(text: &str) -> Result<Address, &'static str> {
    endpoint_address(text).ok_or("must be a URL such as http://localhost:9324")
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
        let request = Request::builder()
            .header(CONTENT_TYPE, "application/x-amz-json-1.0")
            .header("x-amz-target", format!("AmazonSQS.{action}"));
        let body = self.call(queue, action, request, input.to_string())?;
        let body = if body.is_empty() { b"{}" } else { &*body };
        serde_json::from_slice(body).map_err(|error| self.invalid(error))
    }

    /// Calls an SNS action in the region of `topic`, and returns the element that holds its result.
    pub(crate) fn sns(
        &self,
        topic: &Resource,
        action: &str,
        parameters: &[(String, String)],
    ) -> Result<Element, RequestError> {
        let mut form = format!("Action={action}&Version=2010-03-31");
        for (name, value) in parameters {
            form += &format!("&{name}={}", percent_encode(value));
        }
        let request = Request::builder().header(CONTENT_TYPE, FORM);
        let body = self.call(topic, action, request, form)?;
        let root = Element::parse(&body).ok_or_else(|| self.invalid("expected XML"))?;
        Ok(root.into_child(&format!("{action}Result")))
    }

    /// Returns `false` if the user named an SQS port, in which case the admin port may be absent.
    pub(crate) fn uses_admin_port(&self) -> bool {
        self.endpoint_url.is_none()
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
            let request = Request::builder().header(CONTENT_TYPE, FORM);
            let form = "Action=GetCallerIdentity&Version=2011-06-15".to_owned();
            let response = self.send(&signer, "sts", request, form, TIMEOUT)?;
            let root = Element::parse(&response::body(self, response, true)?).unwrap_or_default();
            let identity = root.into_child("GetCallerIdentityResult");
            Ok(AccountId::parse(identity.text_of("Account")))
        })
    }

    fn call(
        &self,
        resource: &Resource,
        action: &str,
        request: hyper::http::request::Builder,
        body: String,
    ) -> Result<Bytes, RequestError> {
        let signer = self.signer_for(resource, action)?;
        let has_credentials = signer.is_some();
        let mut signer = signer.unwrap_or_else(|| Signer::invented(&resource.account));
        signer.region = resource.region.clone();
        let timeout = match action {
            "ReceiveMessage" => TIMEOUT + RECEIVE_WAIT_MAX,
            _ => TIMEOUT,
        };
        let response = self.send(&signer, resource.kind.service(), request, body, timeout);
        let response = response.map_err(|error| response::with_uncertainty(error, action))?;
        response::body(self, response, has_credentials).map_err(|error| match response::is_missing(
            &error, action,
        ) {
            true => resource.missing(self.uses_admin_port().then_some(&self.admin)),
            false => error,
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

    fn send(
        &self,
        signer: &Signer,
        service: &str,
        request: hyper::http::request::Builder,
        body: String,
        timeout: Duration,
    ) -> Result<NodeResponse, RequestError> {
        let path = self.endpoint_url.as_ref().map_or(AWS_PATH, |_| "/");
        let request = request.method("POST").uri(path);
        let request = request.header(HOST, self.address().authority());
        let request = request
            .body(Bytes::from(body))
            .map_err(RequestError::other)?;
        let (mut head, body) = request.into_parts();
        signer.sign(&mut head, &body, service);
        let request = Request::from_parts(head, body);
        exchange(self.address(), self.admin.tls(), request, timeout)
    }

    fn address(&self) -> &Address {
        self.endpoint_url.as_ref().unwrap_or(self.admin.address())
    }

    fn invalid(&self, reason: impl ToString) -> RequestError {
        RequestError::InvalidResponse(self.address().clone(), reason.to_string())
    }
}
