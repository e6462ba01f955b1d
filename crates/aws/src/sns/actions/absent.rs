//! SMS and mobile push, which Squorum does not have: it answers as AWS does to an account that uses neither.

use serde_json::Value;

use super::Answer;
use crate::backend::Backend;
use crate::sns::error::{SnsError, invalid};
use crate::sns::xml::{list, map, text};
use crate::sns::{Action, Call};

pub(super) fn answer(call: &Call<'_, impl Backend>, action: Action, request: &Value) -> Answer {
    use Action as A;
    call.authorize_in_account(action)?;
    let member = match action {
        A::ListPlatformApplications => list("PlatformApplications", []),
        A::ListPhoneNumbersOptedOut => list("phoneNumbers", []),
        A::ListOriginationNumbers | A::ListSMSSandboxPhoneNumbers => list("PhoneNumbers", []),
        A::GetSMSAttributes => map("attributes", [("MonthlySpendLimit", "1")]),
        A::CheckIfPhoneNumberIsOptedOut => text("isOptedOut", false),
        A::CreatePlatformApplication => {
            let platform = request["Platform"].as_str().unwrap_or_default();
            return Err(invalid(format_args!(
                "Platform Reason: {platform} is not supported"
            )));
        }
        A::GetEndpointAttributes | A::SetEndpointAttributes => {
            return Err(SnsError::NotFound("Endpoint"));
        }
        _ => return Err(SnsError::NotFound("PlatformApplication")),
    };
    Ok(vec![member])
}
