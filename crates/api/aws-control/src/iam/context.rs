//! The request context that is passed to IAM and STS action handlers.

use prost::Message;
use serde_json::Value;
use squorum_identities::Credential;
use squorum_pipeline::Backend;
use squorum_pipeline::{AccessError, Call};
use squorum_policy::Identity;
use squorum_records::TypedRecords;
use squorum_records::{Change, Record, RecordKey};
use squorum_types::AccountId;

use super::entity_kind::EntityKind;
use super::error::IamError;

pub(crate) struct Context<'a> {
    pub(crate) identities: &'a dyn Backend,
    /// The access key that signed the request.
    pub(crate) credential: &'a Credential,
}

impl<'a> Context<'a> {
    pub(crate) fn from_call(call: &'a Call<'_>) -> Result<Self, IamError> {
        let credential = call.requester().credential();
        Ok(Context {
            identities: call.backend,
            credential: credential.ok_or(AccessError::MissingToken)?,
        })
    }
}

impl Context<'_> {
    /// Returns `true` if the caller uses temporary credentials, including those of a role session.
    pub(crate) fn is_session(&self) -> bool {
        self.credential.principal.token_issued_at_ms.is_some()
    }

    /// Rejects credentials that were issued by `GetSessionToken`. AWS lets such sessions call IAM
    /// only after multi-factor authentication, which Squorum does not support.
    pub(super) fn reject_plain_session(&self) -> Result<(), IamError> {
        let is_role_session =
            matches!(self.credential.principal.identity, Identity::Session { .. });
        match self.is_session() && !is_role_session {
            true => Err(IamError::SessionNotAllowed),
            false => Ok(()),
        }
    }

    /// Returns the caller's account. User and role names in a request are resolved in this account.
    pub(crate) fn account(&self) -> &AccountId {
        &self.credential.account
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.identities.now().0
    }

    pub(crate) fn get<T: Message + Default>(&self, key: &RecordKey) -> Result<Option<T>, IamError> {
        Ok(self.identities.get(key)?.map(|found| found.value))
    }

    /// Returns the name of the user that the request applies to, which defaults to the caller if no
    /// name is given.
    ///
    /// Returns `None` if the request applies to the account's root user.
    pub(crate) fn user_name<'n>(
        &'n self,
        name: Option<&'n str>,
    ) -> Result<Option<&'n str>, IamError> {
        match (name, &self.credential.principal.identity) {
            (Some(name), _) => Ok(Some(name)),
            (None, Identity::User { name, .. }) => Ok(Some(name)),
            (None, Identity::Root) => Ok(None),
            (None, _) => Err(IamError::validation(
                "Must specify userName when calling with non-User credentials",
            )),
        }
    }

    /// Looks up a user or role by name, and returns its key and record.
    pub(crate) fn find<H: EntityKind>(
        &self,
        name: &str,
    ) -> Result<(RecordKey, Record<H>), IamError> {
        let key = RecordKey::named(H::KIND, self.account(), name);
        let found = self.identities.get::<H>(&key)?;
        let found = found.ok_or_else(|| IamError::NoSuchEntity {
            kind: H::NOUN,
            name: name.to_owned(),
        })?;
        Ok((key, found))
    }

    /// Applies `edit` to a single user or role and commits the result.
    pub(crate) async fn edit<H: EntityKind>(
        &self,
        name: &str,
        edit: impl Fn(&mut H) -> Result<(), IamError> + Send + Sync,
    ) -> Result<Value, IamError> {
        let changed = self.identities.update(|| {
            let (key, mut found) = self.find::<H>(name)?;
            edit(&mut found.value)?;
            Ok((Change::default().put(&key, &found), Value::Null))
        });
        changed.await
    }
}
