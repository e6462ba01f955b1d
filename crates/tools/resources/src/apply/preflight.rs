//! Finds the changes that an endpoint would reject, before any change is made.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use squorum_client::reference::DEFAULT_SCHEDULE_ROLE;
use squorum_schedules::SERVICE_PRINCIPAL;

use super::target::with_role;
use super::{ApplyError, Target};
use crate::file::permits;
use crate::model::{Kind, Settings};
use crate::plan::{Action, Change, Item, Pairing, short_lived_pairings};
use crate::policy;
use crate::remote::identities::{Identity, TRUST};
use crate::remote::{found, mappings, schedules, subscriptions, topics};
use crate::scope::Scope;

const VISIBILITY_TIMEOUT: &str = "visibility-timeout";
const VISIBILITY_TIMEOUT_DEFAULT: i64 = 30;

impl Target {
    /// Returns the changes to make, unless the endpoint would reject one of them.
    pub(crate) async fn plan(&self, with_confirmations: bool) -> Result<Vec<Change>, ApplyError> {
        let mut changes = self.changes();
        changes.retain(|it| with_confirmations || it.action != Action::Confirm);
        // Nothing depends on a confirmation request, so one that fails must not hold up other changes.
        changes.sort_by_key(|it| it.action == Action::Confirm);
        Box::pin(self.preflight(&changes)).await?;
        Ok(changes)
    }

    /// Checks what depends on the endpoint's settings. A check that the user is not allowed to make is
    /// skipped, because the user may still be allowed to make the change.
    async fn preflight(&self, changes: &[Change]) -> Result<(), ApplyError> {
        let scope = self.scope.as_ref();
        let mut timeouts = BTreeMap::new();
        for change in changes.iter().filter(|it| it.action != Action::Confirm) {
            let item = &self.items[change.item];
            let function = item.declared.text("function");
            let timeout = match timeouts.entry(function) {
                Entry::Occupied(known) => *known.get(),
                Entry::Vacant(new) => *new.insert(self.function_timeout(item, scope).await?),
            };
            let checked = match (scope, timeout, item.topics.first()) {
                (Some(scope), Some(timeout), _) if item.kind == Kind::Mapping => {
                    self.check_visibility(item, scope, timeout)
                }
                (Some(scope), _, Some(topic))
                    if item.declared.has("url") && item.existing.is_none() =>
                {
                    let url = item.desired(scope).text("url").to_owned();
                    Box::pin(subscriptions::check_url(&self.client, scope, topic, &url)).await
                }
                (Some(scope), ..) if item.kind == Kind::Schedule => {
                    Box::pin(self.check_schedule(item, scope)).await
                }
                (Some(scope), ..) => Box::pin(self.check_identities(change, scope)).await,
                _ => Ok(()),
            };
            let checked = Box::pin(self.check_references(change)).await.and(checked);
            checked.map_err(|reason| ApplyError::Rejected {
                change: Box::new(change.clone()),
                reason,
            })?;
        }
        Ok(())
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
        let is_own = !is_arn || scope.is_some_and(|it| it.name_of("lambda", &function).is_some());
        match mappings::function_timeout(&self.client, &function).await {
            Err(error) if error.is_not_found() && item.existing.is_none() && is_own => {
                Err(ApplyError::MissingFunction(function))
            }
            timeout => Ok(timeout.ok().flatten()),
        }
    }

    /// Checks that the queue of a mapping hides a message for as long as the function may run.
    fn check_visibility(&self, mapping: &Item, scope: &Scope, timeout: i64) -> Result<(), String> {
        let Some(queue) = self.queue_of(&mapping.desired(scope), "queue") else {
            return Ok(());
        };
        let (name, settings) = (&queue.name, queue.applied(scope));
        match settings
            .get(VISIBILITY_TIMEOUT)
            .as_i64()
            .unwrap_or(VISIBILITY_TIMEOUT_DEFAULT)
        {
            visibility if visibility < timeout => Err(format!(
                "the visibility timeout of the queue {name} is {visibility} seconds, which is less \
                 than the function's timeout of {timeout} seconds; raise {VISIBILITY_TIMEOUT}"
            )),
            _ => Ok(()),
        }
    }

    pub(super) fn item(&self, kind: Kind, name: &str) -> Option<&Item> {
        self.items
            .iter()
            .find(|it| it.kind == kind && it.name == name)
    }

    /// Returns the queue that a setting refers to, unless it is in another account or region.
    fn queue_of(&self, settings: &Settings, key: &str) -> Option<&Item> {
        self.item(
            Kind::Queue,
            self.known_scope().name_of("sqs", settings.text(key))?,
        )
    }

    /// Checks that the queues and the topic that a change refers to exist or are declared, and that their
    /// settings permit it.
    pub async fn check_references(&self, change: &Change) -> Result<(), String> {
        let (item, scope) = (&self.items[change.item], self.known_scope());
        let declared = item.references(&scope);
        let is_missing = |it: &&Item| it.is_external && it.existing.is_none();
        for key in ["queue", "dead-letter-queue"] {
            if let Some(queue) = self.queue_of(&declared, key).filter(is_missing) {
                return Err(format!(
                    "the queue {} does not exist; declare it or correct its name",
                    queue.name
                ));
            }
        }
        if let Some(name) = scope.name_of("sns", declared.text("topic"))
            && self.item(Kind::Topic, name).is_none()
            && let Ok(None) = found(
                topics::read(
                    &self.client,
                    declared.text("topic"),
                    Some(&Settings::default()),
                )
                .await,
            )
        {
            return Err(format!(
                "the topic {name} does not exist; declare it or correct its name"
            ));
        }
        if change
            .differences
            .iter()
            .any(|it| it.setting == "fifo-throughput-scope" && it.from == "MessageGroup")
        {
            return Err("fifo-throughput-scope cannot change back to Topic".to_owned());
        }
        let topic = item.topics.first().filter(|_| declared.has("url"));
        let topic = topic.and_then(|name| self.item(Kind::Topic, name));
        if topic.is_some_and(|it| {
            it.applied(&scope).get("maximum-message-size").as_i64() > Some(262_144)
        }) {
            return Err(
                "a topic with a maximum-message-size above 262144 cannot have HTTP subscriptions"
                    .to_owned(),
            );
        }
        let is_new_pair = change
            .differences
            .iter()
            .any(|it| it.setting == "dead-letter-queue");
        match self
            .queue_of(&declared, "dead-letter-queue")
            .filter(|_| item.kind == Kind::Queue && is_new_pair)
        {
            Some(dead) if !permits(&dead.applied(&scope), &item.name) => Err(format!(
                "the redrive-permission of {} does not let this queue use it as a dead-letter queue",
                dead.name
            )),
            _ => Ok(()),
        }
    }

    /// Finds the queues whose dead-letter queue would not keep messages longer than they do.
    pub fn short_lived_pairings(&self) -> Vec<Pairing> {
        short_lived_pairings(&self.items, &self.known_scope())
    }

    /// Checks that the users and roles that a change names exist or are declared.
    async fn check_identities(&self, change: &Change, scope: &Scope) -> Result<(), String> {
        let item = &self.items[change.item];
        if let (Kind::Role | Kind::User, Some(failure)) = (item.kind, &self.iam_failure) {
            return Err(failure.clone());
        }
        let desired = item.desired(scope);
        let changed = change.differences.iter().map(|it| desired.get(it.setting));
        for arn in Vec::from_iter(changed.flat_map(policy::principals)) {
            let (kind, name) = match scope.name_of("iam", arn).and_then(|it| it.split_once('/')) {
                Some(("user", path)) => (Kind::User, path.rsplit('/').next().unwrap_or(path)),
                Some(("role", path)) => (Kind::Role, path.rsplit('/').next().unwrap_or(path)),
                _ => continue,
            };
            if self.item(kind, name).is_none()
                && let Ok(None) = found(Identity(&self.client, kind, name).read(false).await)
            {
                return Err(format!(
                    "its policy names the {kind} {name}, which does not exist"
                ));
            }
        }
        Ok(())
    }

    async fn check_schedule(&self, item: &Item, scope: &Scope) -> Result<(), String> {
        let current = item.existing.clone().unwrap_or_default().settings;
        let mut settings = with_role(&schedules::merged(&current, &item.desired(scope)), scope);
        if item.existing.is_none() {
            settings.set_file(self.file.as_deref());
        }
        let name = settings.text("role").rsplit('/').next().unwrap_or_default();
        if let Some(role) = self
            .item(Kind::Role, name)
            .filter(|_| *settings.get("enabled") != false)
        {
            let trust = role.declared.get(TRUST).to_string();
            if !trust.contains(SERVICE_PRINCIPAL) && !trust.contains("\"*\"") {
                return Err(format!(
                    "the {TRUST} of its role {name} does not allow {SERVICE_PRINCIPAL}"
                ));
            }
            // The endpoint does not know the declared role yet, and a disabled schedule needs none.
            settings.set("enabled", false);
        }
        let is_default = settings
            .text("role")
            .ends_with(&format!("/{DEFAULT_SCHEDULE_ROLE}"));
        match schedules::check(&self.client, &item.name, &settings).await {
            Some(error) if is_default && error.contains("does not exist") => Err(format!(
                "its default role `{DEFAULT_SCHEDULE_ROLE}` does not exist; set role to a role that \
                 trusts {SERVICE_PRINCIPAL} and may send to the target"
            )),
            error => error.map_or(Ok(()), Err),
        }
    }
}
