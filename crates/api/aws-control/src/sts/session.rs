//! Code shared by role sessions and user sessions.

use serde_json::{Value, json};
use squorum_identities::cluster_keys::{self, KeyPurpose};
use squorum_identities::{AccessKeyKind, new_access_key_id, sign_token};
use squorum_proto::identity::{Access, SessionToken};
use squorum_records::RecordKey;
use squorum_types::AccountId;

use crate::iam::{Context, IamError, formatting};

/// Starts a session and returns its temporary credentials. `token` specifies the session's owner
/// and restrictions.
pub(super) fn start(
    context: &Context<'_>,
    account: &AccountId,
    seconds: u32,
    token: SessionToken,
) -> Result<Value, IamError> {
    let access = context.get::<Access>(&RecordKey::access())?;
    let ring = cluster_keys::load(context.identities, KeyPurpose::Session)?.value;
    let key = access
        .and(ring.keys.last())
        .ok_or(IamError::AuthenticationDisabled)?;
    let now_ms = context.now_ms();
    let entropy = context.identities.entropy();
    let token = SessionToken {
        access_key_id: new_access_key_id(AccessKeyKind::Session, account, entropy),
        source_access_key_id: context.credential.source_access_key_id().to_owned(),
        account: account.to_string(),
        issued_at_ms: now_ms,
        expires_at_ms: now_ms + 1000 * u64::from(seconds),
        ..token
    };
    let session = sign_token(&key.secret, &token);
    Ok(json!({
        "AccessKeyId": session.access_key_id,
        "SecretAccessKey": session.secret,
        "SessionToken": session.token,
        "Expiration": formatting::time(token.expires_at_ms),
    }))
}

/// Rejects a request that includes MFA parameters, because Squorum does not support MFA devices.
pub(super) fn reject_mfa(serial_number: Option<&str>, code: Option<&str>) -> Result<(), IamError> {
    match (serial_number, code) {
        (None, None) => Ok(()),
        _ => Err(IamError::AccessDenied(
            "MultiFactorAuthentication failed: Squorum does not support MFA devices.".to_owned(),
        )),
    }
}
