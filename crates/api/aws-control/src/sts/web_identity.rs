//! The parts of `AssumeRoleWithWebIdentity` that differ from `AssumeRole`. The pipeline verifies the
//! token. The result is an ordinary role session.

use serde_json::Value;
use squorum_policy::{Identity, Principal};
use squorum_types::AccountId;

use crate::iam::IamError;

const SESSION_NAME_CLAIM: &str = "https://aws.amazon.com/role_session_name";

/// Returns the token of a request, and the account of its role.
pub(super) fn token(request: &Value) -> Result<(&str, AccountId), IamError> {
    if request.get("ProviderId").is_some() {
        let text =
            "Squorum accepts only OpenID Connect tokens, for which ProviderId must be omitted.";
        return Err(IamError::InvalidParameterValue(text));
    }
    let text = |name: &str| request[name].as_str().unwrap_or_default();
    let account = text("RoleArn").split(':').nth(4).and_then(AccountId::parse);
    let account = account.ok_or_else(|| IamError::validation("Request ARN is invalid"))?;
    Ok((text("WebIdentityToken"), account))
}

/// Rejects a session name that differs from the one in the caller's token, if that has one.
pub(super) fn check_session_name(caller: &Principal, name: &str) -> Result<(), IamError> {
    let Identity::WebUser(user) = &caller.identity else {
        return Ok(());
    };
    let mut claimed = user.claims.values(SESSION_NAME_CLAIM);
    claimed.find(|it| *it != name).map_or(Ok(()), |claimed| {
        Err(IamError::validation(format!(
            "RoleSessionName must be {claimed:?}, because the token's claim {SESSION_NAME_CLAIM} \
             has that value. An SDK takes the name from AWS_ROLE_SESSION_NAME."
        )))
    })
}

/// Adds the fields that describe the token to a result, if the caller presented one.
pub(super) fn with_claims(mut result: Value, caller: &Principal) -> Value {
    if let Identity::WebUser(user) = &caller.identity {
        result["SubjectFromWebIdentityToken"] = user.subject.as_str().into();
        result["Audience"] = user.audience.as_str().into();
        result["Provider"] = user.provider_arn(&caller.account).into();
    }
    result
}
