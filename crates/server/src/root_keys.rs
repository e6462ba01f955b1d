//! Reads the root access keys from `--root-credentials-file`.

use std::path::Path;

use anyhow::Context;
use squorum_aws_client::{Section, parse_ini, process_credentials};
use squorum_encryption::{MasterKeyError, read_private};
use squorum_identities::{Profile, RootKey, bootstrap_change, check_root_keys};
use squorum_node::{BootstrapKeys, ChangeRecords};
use squorum_store::StateStore;
use squorum_types::{AccountId, Clock, Entropy};

/// The validated contents of the root credentials file.
pub(crate) struct RootKeys {
    keys: Vec<(AccountId, Profile)>,
    /// The names of the sections that do not define an access key.
    pub(crate) skipped: Vec<String>,
}

impl RootKeys {
    /// Reads the root credentials file at startup.
    ///
    /// An operator may remove the file once the cluster has its keys, so the inner error stops only a
    /// node that has yet to create its cluster. A file that other users can read stops any node.
    pub(crate) async fn at_startup(
        file: Option<&Path>,
    ) -> anyhow::Result<Option<anyhow::Result<RootKeys>>> {
        let Some(file) = file else {
            return Ok(None);
        };
        let read = RootKeys::read(file).await;
        match read {
            Err(error) if matches!(error.downcast_ref(), Some(MasterKeyError::Readable { .. })) => {
                return Err(error);
            }
            Ok(ref keys) if !keys.skipped.is_empty() => {
                let sections = keys.skipped.join(", ");
                tracing::warn!(sections, file = %file.display(), "skipping sections of the root \
                    credentials file that do not define a root access key");
            }
            _ => {}
        }
        Ok(Some(read))
    }

    /// Fails if the file could not be read and `store` does not belong to a cluster yet.
    pub(crate) fn needed(
        read: Option<anyhow::Result<RootKeys>>,
        store: &StateStore,
    ) -> anyhow::Result<Option<RootKeys>> {
        match read.transpose() {
            Err(error) if squorum_node::is_bootstrapped(store)? => {
                tracing::warn!("{error:#}; the node serves only if authentication is enabled");
                Ok(None)
            }
            read => read,
        }
    }

    pub(crate) async fn read(file: &Path) -> anyhow::Result<RootKeys> {
        let context = || format!("cannot use --root-credentials-file {}", file.display());
        let text = read_private(file).with_context(context)?;
        let (mut profiles, mut skipped) = (Vec::new(), Vec::new());
        for section in parse_ini(&text).with_context(context)? {
            match profile(&section).await.with_context(context)? {
                Some(profile) => profiles.push(profile),
                None => skipped.push(section.name),
            }
        }
        Ok(RootKeys {
            keys: check_root_keys(profiles).with_context(context)?,
            skipped,
        })
    }

    /// Returns the change that creates the keys and enables authentication in a new cluster.
    pub(crate) fn for_bootstrap(&self, entropy: &dyn Entropy, clock: &dyn Clock) -> BootstrapKeys {
        let change = bootstrap_change(&self.keys, entropy, clock.now());
        let puts = change.puts.into_iter();
        BootstrapKeys {
            digest: squorum_identities::root_keys_digest(&self.keys),
            change: ChangeRecords {
                expected: change.expected,
                puts: puts.map(|(key, value)| (key, value.0)).collect(),
                deletes: change.deletes,
            },
        }
    }

    pub(crate) fn access_keys(&self) -> Vec<RootKey> {
        let keys = self.keys.iter().map(|(account, profile)| RootKey {
            account: account.clone(),
            access_key_id: profile.access_key_id.clone(),
            secret: profile.secret.clone(),
        });
        keys.collect()
    }
}

/// Reads the access key from a section of the file. If the section does not contain a key, this
/// runs its `credential_process` to obtain one.
async fn profile(section: &Section) -> anyhow::Result<Option<Profile>> {
    let setting = |key| section.get(key).unwrap_or_default().to_owned();
    let mut profile = Profile {
        name: section.profile_name().unwrap_or(&section.name).to_owned(),
        access_key_id: setting("aws_access_key_id"),
        secret: setting("aws_secret_access_key"),
        account: section.settings.get("aws_account_id").cloned(),
    };
    if !profile.access_key_id.is_empty() || !profile.secret.is_empty() {
        return Ok(Some(profile));
    }
    let Some(command) = section.get("credential_process") else {
        // This section has no access key. Normally it only sets a role or a region, and we can skip
        // it. However, if one of its settings looks like a misspelled credential setting, return
        // the incomplete profile so that validation will report the mistake.
        let mut keys = section.settings.keys();
        let is_misspelled = keys.any(|key| key.contains("access_key") || key.contains("secret"));
        return Ok(is_misspelled.then_some(profile));
    };
    let printed = process_credentials(&profile.name, command).await?;
    anyhow::ensure!(
        printed.session_token().is_none_or(str::is_empty),
        "the credential_process in section [{}] returned temporary credentials, which \
         cannot be used as root access keys",
        section.name
    );
    printed
        .access_key_id()
        .clone_into(&mut profile.access_key_id);
    printed.secret_access_key().clone_into(&mut profile.secret);
    let printed_account = printed.account_id().map(|id| id.as_str().to_owned());
    profile.account = printed_account.or(profile.account);
    Ok(Some(profile))
}

#[cfg(test)]
mod tests;
