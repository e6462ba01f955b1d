use prost::Message;
use squorum_proto::identity::{ManagedPolicy, Role, User};
use squorum_records::TypedRecords;
use squorum_records::{RecordKey, RecordKind};

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;

/// Number of records to read at a time. This is kept small because a single managed policy record
/// can be as large as 140 KiB.
const READ_BATCH_SIZE: usize = 50;

/// A type of record that is keyed by account and name.
pub(crate) trait NamedRecord: Message + Default {
    const KIND: RecordKind;

    fn name(&mut self) -> &str;
}

impl NamedRecord for User {
    const KIND: RecordKind = RecordKind::User;

    fn name(&mut self) -> &str {
        &self.entity().name
    }
}

impl NamedRecord for Role {
    const KIND: RecordKind = RecordKind::Role;

    fn name(&mut self) -> &str {
        &self.entity().name
    }
}

impl NamedRecord for ManagedPolicy {
    const KIND: RecordKind = RecordKind::ManagedPolicy;

    fn name(&mut self) -> &str {
        &self.name
    }
}

impl Context<'_> {
    /// Iterates over the account's records of type `N`, yielding each record with its lowercase
    /// name.
    ///
    /// Records are sorted by that name. If `after` is set, iteration starts with the first name
    /// that follows it. Quotas limit how many records there can be.
    pub(crate) fn records<N: NamedRecord>(
        &self,
        after: Option<&str>,
    ) -> impl Iterator<Item = Result<(String, N), IamError>> {
        let key = |name: &str| RecordKey::named(N::KIND, self.account(), name);
        let mut after = after.map(key);
        let mut read = Vec::new().into_iter();
        let mut is_last = false;
        std::iter::from_fn(move || {
            if read.len() == 0 && !is_last {
                let rows = self
                    .identities
                    .list::<N>(&key(""), after.as_ref(), READ_BATCH_SIZE);
                is_last = rows.as_ref().map_or(0, Vec::len) < READ_BATCH_SIZE;
                match rows {
                    Ok(rows) => read = rows.into_iter(),
                    Err(error) => return Some(Err(error.into())),
                }
            }
            let mut value = read.next()?.value;
            let name = value.name().to_ascii_lowercase();
            after = Some(key(&name));
            Some(Ok((name, value)))
        })
    }

    /// Fails with a quota error if the account already has `limit` records of type `N`.
    pub(crate) fn check_count<N: NamedRecord>(
        &self,
        quota: &'static str,
        limit: usize,
    ) -> Result<(), IamError> {
        match self.records::<N>(None).take(limit).count() == limit {
            true => Err(IamError::Quota { quota, limit }),
            false => Ok(()),
        }
    }
}
