//! Finds the changes that an endpoint would reject, before any change is made.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use squorum_client::reference::DEFAULT_SCHEDULE_ROLE;
use squorum_schedules::SERVICE_PRINCIPAL;

use super::{ApplyError, Target};
use crate::model::Kind;
use crate::plan::{Action, Change, Item};
use crate::remote::{mappings, queues, roles, subscriptions};
use crate::scope::Scope;

const VISIBILITY_TIMEOUT: &str = "visibility-timeout";
const VISIBILITY_TIMEOUT_DEFAULT: i64 = 30;

impl Target {
    /// Checks what depends on the endpoint's settings. A check that the user is not allowed to make is
    /// skipped, because the user may still be allowed to make the change.
    pub(super) async fn preflight(&self, changes: &[Change]) -> Result<(), ApplyError> {
        Box::pin(self.check_default_role(changes)).await?;
        let needs_check = |change: &&Change| {
            let declared = &self.items[change.item].declared;
            change.action != Action::Confirm && (declared.has("function") || declared.has("url"))
        };
        let changes = Vec::from_iter(changes.iter().filter(needs_check));
        let scope = match &self.scope {
            None if !changes.is_empty() => roles::scope(&self.client).await.ok(),
            known => known.clone(),
        };
        let mut timeouts = BTreeMap::new();
        for change in changes {
            let item = &self.items[change.item];
            let function = item.declared.text("function");
            let timeout = match timeouts.entry(function) {
                Entry::Occupied(known) => *known.get(),
                Entry::Vacant(new) => {
                    *new.insert(self.function_timeout(item, scope.as_ref()).await?)
                }
            };
            let checked = match (&scope, timeout, item.topics.first()) {
                (Some(scope), Some(timeout), _) if item.kind == Kind::Mapping => {
                    Box::pin(self.check_visibility(item, scope, timeout)).await
                }
                (Some(scope), _, Some(topic)) if function.is_empty() && item.existing.is_none() => {
                    let url = item.desired(scope).text("url").to_owned();
                    Box::pin(subscriptions::check_url(&self.client, scope, topic, &url)).await
                }
                _ => Ok(()),
            };
            checked.map_err(|reason| ApplyError::Rejected {
                change: Box::new(change.clone()),
                reason,
            })?;
        }
        Ok(())
    }

    /// Fails if a new schedule names no role, and the endpoint has roles but not the default one.
    async fn check_default_role(&self, changes: &[Change]) -> Result<(), ApplyError> {
        let is_default = |it: &Item| it.kind == Kind::Role && it.name == DEFAULT_SCHEDULE_ROLE;
        let mut new = changes
            .iter()
            .filter(|it| it.kind == Kind::Schedule && it.action == Action::Create);
        let change = new.find(|it| !self.items[it.item].declared.has("role"));
        let Some(change) = change.filter(|_| !self.items.iter().any(is_default)) else {
            return Ok(());
        };
        match roles::read(&self.client, DEFAULT_SCHEDULE_ROLE, false).await {
            Err(failure) if failure.error.is_not_found() => Err(ApplyError::Rejected {
                change: Box::new(change.clone()),
                reason: format!(
                    "its default role `{DEFAULT_SCHEDULE_ROLE}` does not exist; set role to a role \
                     that trusts {SERVICE_PRINCIPAL} and may send to the target"
                ),
            }),
            _ => Ok(()),
        }
    }

    /// Returns the timeout of the function that an item calls. Fails if a new item names a function
    /// that the endpoint lacks.
    async fn function_timeout(
        &self,
        item: &Item,
        scope: Option<&Scope>,
    ) -> Result<Option<i64>, ApplyError> {
        let name = item.declared.text("function");
        let is_arn = name.starts_with("arn:");
        let function = match scope {
            _ if name.is_empty() => return Ok(None),
            Some(scope) if is_arn => item.desired(scope).text("function").to_owned(),
            _ => name.to_owned(),
        };
        match mappings::function_timeout(&self.client, &function).await {
            Err(error) if error.is_not_found() && item.existing.is_none() && !is_arn => {
                Err(ApplyError::MissingFunction(function))
            }
            timeout => Ok(timeout.ok().flatten()),
        }
    }

    /// Checks that the queue of a mapping hides a message for as long as the function may run.
    async fn check_visibility(
        &self,
        mapping: &Item,
        scope: &Scope,
        timeout: i64,
    ) -> Result<(), String> {
        let desired = mapping.desired(scope);
        let Some(name) = desired.text("queue").strip_prefix(&scope.arn("sqs", "")) else {
            return Ok(());
        };
        match self.visibility_timeout(name).await {
            Some(visibility) if visibility < timeout => Err(format!(
                "the visibility timeout of the queue {name} is {visibility} seconds, which is less \
                 than the function's timeout of {timeout} seconds; raise {VISIBILITY_TIMEOUT}"
            )),
            _ => Ok(()),
        }
    }

    /// Returns the visibility timeout that a queue will have after the changes.
    async fn visibility_timeout(&self, name: &str) -> Option<i64> {
        let mut items = self.items.iter();
        let Some(queue) = items.find(|it| it.kind == Kind::Queue && it.name == name) else {
            let url = queues::queue_urls(&self.client).await.ok()?.remove(name)?;
            let queue = queues::read(&self.client, name, &url, false).await.ok()?;
            return queue.settings.get(VISIBILITY_TIMEOUT).as_i64();
        };
        let current = || {
            queue
                .existing
                .as_ref()?
                .settings
                .get(VISIBILITY_TIMEOUT)
                .as_i64()
        };
        let declared = queue.declared.get(VISIBILITY_TIMEOUT).as_i64();
        Some(
            declared
                .or_else(current)
                .unwrap_or(VISIBILITY_TIMEOUT_DEFAULT),
        )
    }
}
