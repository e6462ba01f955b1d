use serde::Deserialize;
use serde_json::{Value, json};
use squorum_policy::Identity;
use squorum_proto::identity::SessionToken;

use super::session;
use crate::iam::{Context, IamError};

const SECONDS_DEFAULT: u32 = 43_200;
/// Maximum session duration for the root user. As on AWS, a longer duration is reduced to this
/// value rather than rejected.
const ROOT_SECONDS_MAX: u32 = 3_600;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct GetSessionToken {
    duration_seconds: Option<u32>,
    serial_number: Option<String>,
    token_code: Option<String>,
}

/// Issues temporary credentials for the caller's own identity. This action requires no permission.
pub(super) fn get(context: &Context<'_>, request: &GetSessionToken) -> Result<Value, IamError> {
    if context.is_session() {
        let text = "Cannot call GetSessionToken with session credentials";
        return Err(IamError::AccessDenied(text.to_owned()));
    }
    let code = request.token_code.as_deref();
    session::reject_mfa(request.serial_number.as_deref(), code)?;
    let seconds = request.duration_seconds.unwrap_or(SECONDS_DEFAULT);
    let (seconds, token) = match &context.credential.principal.identity {
        Identity::User { name, id, .. } => {
            let token = SessionToken {
                user: name.clone(),
                entity_id: id.clone(),
                ..SessionToken::default()
            };
            (seconds, token)
        }
        Identity::Root => (seconds.min(ROOT_SECONDS_MAX), SessionToken::default()),
        _ => return Err(IamError::SessionNotAllowed),
    };
    let credentials = session::start(context, context.account(), seconds, token)?;
    Ok(json!({"Credentials": credentials}))
}
