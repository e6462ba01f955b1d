//! Determines the account and the region of a name that does not specify them.

use std::sync::OnceLock;

use squorum_client::admin::AdminClient;
use squorum_client::{RequestError, credentials};
use squorum_types::{AccountId, Region};

static ACCOUNT: OnceLock<AccountId> = OnceLock::new();

/// Returns the region from `AWS_REGION`, `AWS_DEFAULT_REGION` or the AWS profile.
pub(crate) fn region() -> Region {
    static REGION: OnceLock<Region> = OnceLock::new();
    REGION.get_or_init(credentials::region).clone()
}

/// Returns the account that an SQS client with the user's credentials would use.
pub(crate) fn account(admin: &AdminClient) -> Result<AccountId, RequestError> {
    account_from(|| ask_for_account(admin))
}

/// Returns the user's account. Only the first call in a process calls `ask`.
pub(crate) fn account_from(
    ask: impl FnOnce() -> Result<Option<AccountId>, RequestError>,
) -> Result<AccountId, RequestError> {
    if let Some(account) = ACCOUNT.get() {
        return Ok(account.clone());
    }
    let account = ask()?.unwrap_or_default();
    Ok(ACCOUNT.get_or_init(|| account).clone())
}

/// Returns the result of [`account`], or the default account if that has not been called.
pub(super) fn known_account() -> AccountId {
    ACCOUNT.get().cloned().unwrap_or_default()
}

fn ask_for_account(admin: &AdminClient) -> Result<Option<AccountId>, RequestError> {
    let Ok(Some(signer)) = admin.signer() else {
        return Ok(None);
    };
    if let Some(account) = AccountId::parse(&signer.credentials.access_key_id) {
        return Ok(Some(account));
    }
    match admin.session() {
        Ok(session) => Ok(session.caller.and_then(|it| AccountId::parse(&it.account))),
        // If the credentials are wrong, the next request reports it.
        Err(
            RequestError::Rejected { .. }
            | RequestError::AccessDenied(_)
            | RequestError::Unauthenticated(_),
        ) => Ok(None),
        Err(error) => Err(error),
    }
}
