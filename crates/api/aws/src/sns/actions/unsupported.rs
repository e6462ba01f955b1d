//! Stubs for SMS and mobile push, which Squorum does not support. The responses match what AWS
//! returns for an account that uses neither feature.

use squorum_aws_protocol::echo;

use super::ActionResult;
use crate::sns::Action;
use crate::sns::error::{SnsError, invalid};
use crate::sns::xml::{list, map, text};

/// Amazon SNS actions that are not included in the generated model.
const UNSUPPORTED: [&str; 8] = [
    "CreateSMSSandboxPhoneNumber",
    "DeleteEndpoint",
    "DeletePlatformApplication",
    "DeleteSMSSandboxPhoneNumber",
    "GetSMSSandboxAccountStatus",
    "OptInPhoneNumber",
    "SetSMSAttributes",
    "VerifySMSSandboxPhoneNumber",
];

/// Returns the error for an action that has no handler.
pub(in crate::sns) fn unknown_action(name: &str) -> SnsError {
    match UNSUPPORTED.into_iter().find(|known| *known == name) {
        Some(name) => SnsError::UnsupportedAction(name),
        None => SnsError::UnknownAction(echo(name)),
    }
}

pub(super) fn respond(action: Action) -> ActionResult {
    use Action as A;
    let member = match action {
        A::ListPlatformApplications => list("PlatformApplications", []),
        A::ListPhoneNumbersOptedOut => list("phoneNumbers", []),
        A::ListOriginationNumbers | A::ListSMSSandboxPhoneNumbers => list("PhoneNumbers", []),
        A::GetSMSAttributes => map("attributes", [("MonthlySpendLimit", "1")]),
        A::CheckIfPhoneNumberIsOptedOut => text("isOptedOut", false),
        A::CreatePlatformApplication => {
            return Err(invalid(
                "Platform Reason: Squorum does not support mobile push",
            ));
        }
        A::GetEndpointAttributes | A::SetEndpointAttributes => {
            return Err(SnsError::NotFound("Endpoint"));
        }
        _ => return Err(SnsError::NotFound("PlatformApplication")),
    };
    Ok(vec![member])
}
