//! Serves the certificates that subscribers use to verify notification signatures.

use http::request::Parts;
use http::{HeaderValue, Method};
use serde_json::Value;
use squorum_aws_protocol::Response;
use squorum_identities::cluster_keys::{self, KeyPurpose};
use squorum_pipeline::{
    AccessRequest, Action, Call, Category, Operation, Permission, Resource, Signature,
};
use squorum_topics::Signer;
use squorum_types::service::Authorized;

use super::error::SnsError;
use super::{SERVICE, xml};

const PEM: HeaderValue = HeaderValue::from_static("text/plain");

/// The operation that downloads a signing certificate. As on AWS, it requires no authentication.
pub(crate) struct GetCertificate;

impl GetCertificate {
    pub(crate) fn matches(head: &Parts) -> bool {
        head.method == Method::GET && head.uri.path().starts_with(Signer::PATH_PREFIX)
    }
}

impl Operation for GetCertificate {
    type Input = ();
    type Target = ();
    type Output = Response;
    type Error = SnsError;
    type Response = Response;

    fn action(&self) -> Action<'_> {
        Action {
            service: SERVICE,
            name: "GetSigningCertificate",
            permission: Permission::None,
            signature: Signature::Link,
            category: Category::Report,
        }
    }

    fn decode(&mut self) -> Result<(), SnsError> {
        Ok(())
    }

    fn parameters(&self, (): &()) -> Option<Value> {
        None
    }

    async fn load(&self, call: &Call<'_>, (): &()) -> Result<(), SnsError> {
        Ok(call.backend.catch_up().await?)
    }

    fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        (): &'a (),
        (): &'a (),
    ) -> Result<AccessRequest<'a>, SnsError> {
        let (account, region) = (call.caller.account.as_str(), &call.caller.region);
        Ok(Resource::new("AWS::SNS::Topic", "*".to_owned(), account, region).into())
    }

    async fn execute(
        &self,
        call: &Call<'_>,
        (): (),
        _: Authorized<()>,
    ) -> Result<Response, SnsError> {
        let path = call.request.head.uri.path();
        let ring = cluster_keys::load(call.backend, KeyPurpose::Sns)?.value;
        let mut keys = cluster_keys::valid_keys(&ring, call.backend.now());
        Ok(
            match keys.find(|key| Signer::path_of(&key.certificate) == path) {
                Some(key) => Response::success(PEM, key.certificate.clone().into()),
                None => Response::unknown_operation(),
            },
        )
    }

    fn response_elements(&self, _: &Response) -> Option<Value> {
        None
    }

    fn encode(&self, request_id: &str, result: Result<Response, SnsError>) -> Response {
        result.unwrap_or_else(|error| xml::failure(&error, request_id))
    }
}
