//! Finds and removes what an endpoint has although the file does not say so.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::Value;
use squorum_client::connection::ConnectionArguments;
use squorum_client::controls::is_ended_pause;
use squorum_client::dependents;
use squorum_client::output::count;
use squorum_schedules::DEFAULT_GROUP;
use squorum_types::controls::Control;

use super::Target;
use super::losses::cut_off;
use super::target::with_role;
use crate::model::schedule::{has_ended, now};
use crate::model::{Kind, Settings, mapping_name};
use crate::plan::{Difference, Item};
use crate::remote::identities::{Identity, OTHER_POLICIES};
use crate::remote::topics::Query;
use crate::remote::{
    Existing, RequestFailed, found, mappings, queues, read_all, schedules, topics,
};
use crate::scope::Scope;

pub(crate) const UNCHECKED: &str = "the endpoint may have more than the file says, because";

/// A resource that `--prune` deletes, or whose settings it resets.
#[derive(Debug, Serialize)]
pub(crate) struct Undeclared {
    /// `delete` or `reset`.
    pub(crate) action: &'static str,
    pub(crate) kind: Kind,
    pub(crate) name: String,
    pub(crate) differences: Vec<Difference>,
    /// The number of messages in a queue that would be deleted.
    pub(crate) messages: Option<u64>,
    #[serde(skip)]
    item: Item,
    #[serde(skip)]
    settings: Settings,
}

impl Undeclared {
    fn new(item: Item, differences: Vec<Difference>, settings: Settings) -> Undeclared {
        Undeclared {
            action: if differences.is_empty() {
                "delete"
            } else {
                "reset"
            },
            kind: item.kind,
            name: item.name.clone(),
            differences,
            messages: None,
            item,
            settings,
        }
    }

    /// Describes the removal, in the words that follow "this will".
    pub(crate) fn loss(&self, connection: &ConnectionArguments) -> String {
        let settings = Vec::from_iter(self.differences.iter().map(|it| it.setting)).join(", ");
        let details = match (self.kind, self.messages) {
            _ if !settings.is_empty() => format!(" ({settings})"),
            (_, Some(messages)) => format!(" and its {}", count(messages as usize, "message")),
            (Kind::Topic, _) => " and its subscriptions".to_owned(),
            (Kind::Subscription, _) => " and any undelivered notifications".to_owned(),
            (Kind::User, _) => " and its access keys".to_owned(),
            _ => String::new(),
        };
        let mut parts = vec![format!(
            "{} {} {}{details}",
            self.action, self.kind, self.name
        )];
        if self.differences.iter().any(|it| it.setting == "policy") {
            parts.extend(
                cut_off(connection, &self.item, &self.settings).map(|it| format!("and {it}")),
            );
        } else if let (Kind::Queue | Kind::Topic, Some(existing), true) =
            (self.kind, &self.item.existing, settings.is_empty())
        {
            parts.extend(dependents::of(connection, &existing.arn, 0));
        }
        parts.join(", ")
    }
}

impl Target {
    /// Returns what the file does not say, in the order in which it must be removed. What is kept
    /// nevertheless is added to the warnings.
    pub(crate) async fn undeclared(&mut self) -> Result<Vec<Undeclared>, RequestFailed> {
        let (scope, mut all, mut left) = (self.known_scope(), Vec::new(), Vec::new());
        for item in self.items.iter().filter(|it| !it.is_external) {
            let current = item.existing.as_ref().filter(|it| !it.id.is_empty());
            if item.is_unschedulable(&scope) {
                self.warnings.push(format!(
                    "schedule {} has no runs left, so it is skipped",
                    item.name
                ));
                left.extend(
                    current
                        .filter(|it| !has_ended(&it.settings))
                        .map(|_| item.clone()),
                );
            } else if let Some(current) = current {
                if is_paused(item, &current.settings) {
                    self.warnings.push(format!(
                        "{} {} is paused, and stays paused",
                        item.kind, item.name
                    ));
                }
                let (mut differences, settings) = item.undeclared(&scope);
                if matches!(item.kind, Kind::Role | Kind::User) {
                    let policies = Identity(&self.client, item.kind, &item.name)
                        .other_policies()
                        .await;
                    let policies = listed(policies, &mut self.warnings)?;
                    differences.extend((!policies.is_empty()).then(|| Difference {
                        setting: OTHER_POLICIES,
                        from: policies.into(),
                        to: Value::Null,
                    }));
                }
                if !differences.is_empty() {
                    all.push(Undeclared::new(item.clone(), differences, settings));
                }
            }
        }
        left.append(&mut self.other_subscriptions);
        left.extend(Box::pin(self.left()).await?);
        // A resource is deleted before those that it refers to.
        left.sort_by_key(|it| (matches!(it.kind, Kind::Role | Kind::User), Reverse(it.kind)));
        for item in left {
            if let Some(reason) = Box::pin(self.reason_to_keep(&item, &all)).await? {
                self.warnings.push(format!(
                    "{} {} is not in the file, but is kept because {reason}",
                    item.kind, item.name
                ));
                continue;
            }
            let mut deletion = Undeclared::new(item, Vec::new(), Settings::default());
            if deletion.kind == Kind::Queue {
                deletion.messages = Some(self.messages(&deletion.item).await?);
            }
            all.push(deletion);
        }
        Ok(all)
    }

    /// Returns the undeclared resources that record the file's name, and the undeclared mappings of
    /// declared queues that no other file has created.
    async fn left(&mut self) -> Result<Vec<Item>, RequestFailed> {
        use Kind::{Mapping, Queue, Role, Schedule, ScheduleGroup, Topic, User};
        let (scope, mut left) = (self.known_scope(), Vec::new());
        let kinds = match self.file {
            Some(_) => &[Mapping, Queue, Topic, ScheduleGroup, Schedule, Role, User][..],
            None if self.items.iter().any(|it| it.kind == Queue) => &[Mapping],
            None => &[],
        };
        for &kind in kinds {
            let all = Box::pin(self.read_undeclared(kind)).await;
            for existing in listed(all, &mut self.warnings)? {
                let queue = scope.name_of("sqs", existing.settings.text("queue"));
                let queue = queue.and_then(|name| self.item(Queue, name));
                let is_left = match existing.settings.file() {
                    None => kind == Mapping && queue.is_some_and(|it| !it.is_external),
                    file => file == self.file.as_deref(),
                };
                let own = Scope::of_arn(&existing.arn).unwrap_or_else(Scope::unknown);
                let name = match kind {
                    Mapping => mapping_name(&own.generalize(kind, &existing.settings)),
                    Schedule => existing.id.clone(),
                    _ => existing
                        .id
                        .rsplit(['/', ':'])
                        .next()
                        .unwrap_or_default()
                        .to_owned(),
                };
                left.extend(is_left.then(|| Item::found(kind, name, existing)));
            }
        }
        Ok(left)
    }

    /// Reads the resources of a kind that the file does not declare, with their tags.
    async fn read_undeclared(&self, kind: Kind) -> Result<Vec<Existing>, RequestFailed> {
        let client = &self.client;
        let with_id = |id| Existing {
            id,
            ..Existing::default()
        };
        let mut all = match kind {
            Kind::Queue => queues::queue_urls(client)
                .await?
                .into_values()
                .map(with_id)
                .collect(),
            Kind::Topic => topics::arns(client)
                .await?
                .into_values()
                .map(with_id)
                .collect(),
            Kind::Role | Kind::User => Identity::names(client, kind)
                .await?
                .into_iter()
                .map(with_id)
                .collect(),
            Kind::ScheduleGroup => schedules::list_groups(client).await?,
            Kind::Schedule => schedules::list_recurring(client).await?,
            Kind::Mapping | Kind::Subscription => mappings::list(client).await?,
        };
        // IAM ignores the case of a name.
        let key = |id: &str| {
            if matches!(kind, Kind::Role | Kind::User) {
                id.to_lowercase()
            } else {
                id.to_owned()
            }
        };
        let declared = self
            .items
            .iter()
            .filter(|it| it.kind == kind && !it.is_external);
        let declared =
            BTreeSet::from_iter(declared.filter_map(|it| Some(key(&it.existing.as_ref()?.id))));
        all.retain(|it| !declared.contains(&key(&it.id)));
        let reads = Vec::from_iter(all.into_iter().map(|it| async move {
            let read = match kind {
                Kind::Queue => Box::pin(queues::read(client, &it.id, &it.id, true)).await,
                Kind::Topic => Box::pin(topics::read(client, &it.id, None)).await,
                Kind::Role | Kind::User => {
                    Box::pin(Identity(client, kind, &it.id).read(false)).await
                }
                Kind::Mapping => Box::pin(mappings::read(client, it, true)).await,
                _ => Ok(it),
            };
            match read {
                // A resource that the user may not read belongs to another team.
                Err(failure) if failure.error.is_denied() => Ok(None),
                read => read.map(Some),
            }
        }));
        Ok(read_all(reads)
            .await?
            .into_iter()
            .flatten()
            .flatten()
            .collect())
    }

    async fn reason_to_keep(
        &self,
        item: &Item,
        earlier: &[Undeclared],
    ) -> Result<Option<&'static str>, RequestFailed> {
        let (scope, existing) = (
            self.known_scope(),
            item.existing.clone().unwrap_or_default(),
        );
        let refers = |it: &Item| {
            let mut settings = it.references(&scope);
            if it.kind == Kind::Schedule {
                settings = with_role(&settings, &scope);
            }
            ["queue", "dead-letter-queue", "topic", "role"]
                .iter()
                .any(|key| settings.text(key) == existing.arn)
        };
        Ok(match item.kind {
            _ if existing.id.is_empty() => {
                Some("it cannot be deleted until it is confirmed or expires")
            }
            Kind::Queue | Kind::Topic | Kind::Role if self.items.iter().any(refers) => {
                Some("the file still refers to it")
            }
            Kind::ScheduleGroup if item.name == DEFAULT_GROUP => Some("it cannot be deleted"),
            Kind::ScheduleGroup => {
                let names =
                    schedules::names_in(&self.client, &item.name, earlier.len() + 1).await?;
                let is_deleted = |name| {
                    earlier
                        .iter()
                        .any(|it| it.kind == Kind::Schedule && it.name == name)
                };
                (!names.into_iter().all(is_deleted))
                    .then_some("it has schedules that the file did not create")
            }
            _ => None,
        })
    }

    pub(crate) async fn messages(&self, queue: &Item) -> Result<u64, RequestFailed> {
        let url = queue.existing.as_ref().map_or("", |it| &it.id);
        queues::messages(&self.client, &queue.name, url).await
    }

    pub(crate) async fn prune(&self, undeclared: &Undeclared) -> Result<(), RequestFailed> {
        let Undeclared {
            kind,
            name,
            item,
            settings,
            ..
        } = undeclared;
        let (client, id) = (&self.client, item.existing.as_ref().map_or("", |it| &it.id));
        let keys = Vec::from_iter(undeclared.differences.iter().map(|it| it.setting));
        let deleted = match kind {
            _ if !keys.is_empty() => return self.set(item, settings, &keys).await,
            Kind::Queue => queues::delete(client, name, id).await,
            Kind::Topic => Query::new("DeleteTopic", "TopicArn", id)
                .send(client)
                .await
                .map(drop),
            Kind::Subscription => Query::new("Unsubscribe", "SubscriptionArn", id)
                .send(client)
                .await
                .map(drop),
            Kind::Mapping => mappings::delete(client, id).await,
            Kind::Role | Kind::User => Identity(client, *kind, name).delete().await,
            Kind::ScheduleGroup | Kind::Schedule => schedules::delete(client, *kind, name).await,
        };
        found(deleted).map(drop)
    }
}

/// Returns `true` if an operator has stopped a queue, a mapping or a schedule.
fn is_paused(item: &Item, current: &Settings) -> bool {
    let is_over = is_ended_pause(Control::Paused, current.text("paused"), now());
    (current.has("paused") && !is_over && !item.declared.has("paused"))
        || (*current.get("enabled") == false && !item.declared.has("enabled"))
}

/// Returns an empty list if the endpoint lacks the API, or if the user may not use it.
fn listed<T>(
    list: Result<Vec<T>, RequestFailed>,
    warnings: &mut Vec<String>,
) -> Result<Vec<T>, RequestFailed> {
    match list {
        Err(failure) if failure.error.is_missing_api() || failure.error.lacks_root_keys() => {}
        Err(failure) if failure.to_string().contains("cannot be applied to AWS") => {}
        Err(failure) if failure.error.is_denied() => {
            warnings.push(format!("{UNCHECKED} {failure}"))
        }
        list => return list,
    }
    Ok(Vec::new())
}
