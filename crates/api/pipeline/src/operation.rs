//! The interface between a service and the pipeline.

use serde_json::Value;
use squorum_types::AccountId;
use squorum_types::service::Authorized;

use crate::{AccessError, AccessRequest, Action, Call};

/// A request for a specific action.
///
/// Each service implements this trait. To handle a request, [`Call::run`] calls the trait's methods
/// in the order in which they are declared.
pub trait Operation: Send + Sync {
    /// The decoded parameters.
    type Input: Send + Sync;
    /// The loaded resource.
    type Target: Send + Sync;
    type Output: Send;
    type Error: From<AccessError> + Send;
    type Response;

    fn action(&self) -> Action<'_>;

    fn decode(&mut self) -> Result<Self::Input, Self::Error>;

    /// Returns the `requestParameters` of the audit event.
    fn parameters(&self, input: &Self::Input) -> Option<Value>;

    /// Returns the caller's OIDC token, and the account in which the caller wants to use it. This is
    /// called only if the action declares [`Signature::WebIdentity`](crate::Signature::WebIdentity).
    fn web_identity_token<'a>(
        &self,
        _input: &'a Self::Input,
    ) -> Result<(&'a str, AccountId), Self::Error> {
        Err(AccessError::MissingToken.into())
    }

    /// Loads the resource that the input refers to. This method must not have side effects.
    fn load(
        &self,
        call: &Call<'_>,
        input: &Self::Input,
    ) -> impl Future<Output = Result<Self::Target, Self::Error>> + Send;

    /// Describes the resource that the request accesses, for use in policy evaluation and the audit
    /// log. This method is skipped if no policies apply and the request is not audited.
    fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        input: &'a Self::Input,
        target: &'a Self::Target,
    ) -> Result<AccessRequest<'a>, Self::Error>;

    /// Performs the action. Before it accesses any other resource, the implementation must call
    /// [`Call::authorize`].
    fn execute(
        &self,
        call: &Call<'_>,
        input: Self::Input,
        target: Authorized<Self::Target>,
    ) -> impl Future<Output = Result<Self::Output, Self::Error>> + Send;

    /// Returns the `responseElements` of the audit event.
    fn response_elements(&self, output: &Self::Output) -> Option<Value>;

    fn encode(&self, request_id: &str, result: Result<Self::Output, Self::Error>)
    -> Self::Response;
}
