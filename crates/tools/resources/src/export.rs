//! Reads the definitions at an endpoint into the model.

use std::collections::BTreeSet;

use serde_json::Value;
use squorum_client::aws::Client;
use squorum_client::controls::is_ended_pause;
use squorum_client::progress::Progress;
use squorum_functions::{MASK, mask_secrets};
use squorum_schedules::DEFAULT_GROUP;
use squorum_types::controls::{Control, PREFIX};

use crate::model::schedule::{TARGET_KEYS, has_ended, now, split_name, timetable};
use crate::model::{Kind, Resources, Settings, Topic, mapping_name, subscription_name};
use crate::plan::{self, Item};
use crate::policy::{self, canonical};
use crate::remote::{
    Existing, RequestFailed, found, mappings, queues, read_all, schedules, subscriptions, topics,
};
use crate::scope::Scope;

const PROGRESS_STEP: usize = 64;

/// Selects what to export in addition to the queues.
#[derive(Clone, Copy, Debug)]
pub struct ExportOptions {
    pub topics: bool,
    pub mappings: bool,
    /// The schedule groups and the recurring schedules.
    pub schedules: bool,
    /// Whether to leave out, with a warning, the subscriptions that the caller may not read.
    pub skips_denied: bool,
}

impl Default for ExportOptions {
    fn default() -> ExportOptions {
        ExportOptions {
            topics: true,
            mappings: true,
            schedules: true,
            skips_denied: false,
        }
    }
}

#[derive(Debug, Default)]
pub struct Export {
    pub resources: Resources,
    /// Descriptions of everything that was left out. They may contain text from the endpoint.
    pub warnings: Vec<String>,
}

/// Reads the definitions in the client's account and region. An endpoint that lacks the SNS,
/// Lambda or Scheduler API causes a warning.
pub async fn export(client: &Client, options: ExportOptions) -> Result<Export, RequestFailed> {
    let mut export = Export::default();
    let urls = queues::queue_urls(client).await?;
    let mut progress = Progress::counting("Read", "queues");
    for batch in Vec::from_iter(&urls).chunks(PROGRESS_STEP) {
        let reads = batch
            .iter()
            .map(|(name, url)| queues::read(client, name, url, true));
        let (reads, queues) = (Vec::from_iter(reads), &mut export.resources.queues);
        for ((name, _), queue) in batch.iter().zip(read_all(reads).await?) {
            queues.extend(queue.map(|it| ((*name).clone(), portable(Kind::Queue, &it.arn, &it))));
        }
        progress.set(queues.len() as u64, Some(urls.len() as u64));
    }
    if options.topics {
        for (name, arn) in export.unless_missing("SNS", "topics", topics::arns(client).await)? {
            let topic = Box::pin(export.read_topic(client, &name, &arn, options));
            if let Some(topic) = found(topic.await)? {
                export.resources.topics.insert(name, topic);
            }
        }
    }
    if options.mappings {
        let listed = export.unless_missing(
            "Lambda",
            "event source mappings",
            mappings::list(client).await,
        )?;
        let reads = Vec::from_iter(
            listed
                .into_iter()
                .map(|it| mappings::read(client, it, true)),
        );
        for mapping in read_all(reads).await?.into_iter().flatten() {
            let own_arn = if mapping.arn.is_empty() {
                mapping.settings.text("function")
            } else {
                &mapping.arn
            };
            export
                .resources
                .mappings
                .push(portable(Kind::Mapping, own_arn, &mapping));
        }
        export.resources.mappings.sort_by_cached_key(mapping_name);
    }
    if options.schedules {
        match Box::pin(export.read_schedules(client)).await {
            // Credentials that were sufficient before schedules were exported must keep working.
            Err(failure) if failure.error.is_denied() => export.warnings.push(format!(
                "no schedules were exported, because {failure}; to skip them, add --no-schedules"
            )),
            read => export.unless_missing("Scheduler", "schedules", read)?,
        }
    }
    export.remove_inactive_controls();
    export.remove_dangling_references();
    export.remove_implied_statements();
    Ok(export)
}

fn portable(kind: Kind, own_arn: &str, existing: &Existing) -> Settings {
    let scope = Scope::of_arn(own_arn).unwrap_or_else(Scope::unknown);
    let mut settings = scope.generalize(kind, &existing.settings);
    // A copy does not belong to the file that created the original.
    settings.set_file(None);
    settings
}

/// Returns the reason that a file with this schedule could not be applied, if there is one.
fn schedule_problem(settings: &Settings) -> Option<&'static str> {
    match timetable(settings) {
        _ if !TARGET_KEYS.iter().any(|key| settings.has(key)) => {
            Some("a resources file cannot express its target")
        }
        Err(_) => Some("Squorum does not support its expression or time zone"),
        Ok(_) => has_ended(settings).then_some("it has no runs left"),
    }
}

impl Export {
    /// Returns `true` if the URL of an exported subscription may contain a secret.
    pub(crate) fn has_secrets(&self) -> bool {
        let topics = self.resources.topics.values();
        let mut urls = topics
            .flat_map(|it| &it.subscriptions)
            .map(|it| it.text("url"));
        urls.any(|url| mask_secrets(url) != url)
    }

    fn unless_missing<T: Default>(
        &mut self,
        api: &str,
        what: &str,
        listed: Result<T, RequestFailed>,
    ) -> Result<T, RequestFailed> {
        match listed {
            Err(failure) if failure.error.is_missing_api() => {
                self.warnings.push(format!(
                    "the endpoint does not serve the {api} API, so no {what} were exported"
                ));
                Ok(T::default())
            }
            listed => listed,
        }
    }

    async fn read_topic(
        &mut self,
        client: &Client,
        name: &str,
        arn: &str,
        options: ExportOptions,
    ) -> Result<Topic, RequestFailed> {
        let mut settings = portable(Kind::Topic, arn, &topics::read(client, arn, None).await?);
        if canonical(settings.get("policy")) == canonical(&policy::topic_default(name)) {
            settings.remove("policy");
        }
        let mut listed = subscriptions::list(client, arn).await?;
        listed.retain(|it| {
            let subject = format!("subscription {name} -> {}", mask_secrets(&it.endpoint));
            let (is_kept, problem) = match it.key() {
                None => (
                    false,
                    format!(
                        "was left out, because a resources file cannot express the protocol {}",
                        it.protocol
                    ),
                ),
                _ if it.endpoint.contains(MASK) => (
                    false,
                    "was left out, because the endpoint does not reveal its password or another secret"
                        .to_owned(),
                ),
                _ if it.arn.is_none() && mask_secrets(&it.endpoint) != it.endpoint => (
                    true,
                    "is not confirmed, so only its URL is exported, which may contain a secret"
                        .to_owned(),
                ),
                _ if it.arn.is_none() => (
                    true,
                    "is not confirmed, so its settings cannot be read".to_owned(),
                ),
                _ if mask_secrets(&it.endpoint) != it.endpoint => (
                    true,
                    "is exported with its whole URL, which may contain a secret".to_owned(),
                ),
                _ => return true,
            };
            self.warnings.push(format!("{subject} {problem}"));
            is_kept
        });
        let reads = Vec::from_iter(listed.iter().map(|it| subscriptions::read(client, it)));
        let read = match read_all(reads).await {
            Err(failure) if options.skips_denied && failure.error.is_denied() => {
                let warning =
                    format!("the subscriptions of topic {name} were left out, because {failure}");
                self.warnings.push(warning);
                Vec::new()
            }
            read => read?,
        };
        let read = read.into_iter().flatten();
        let mut subscriptions =
            Vec::from_iter(read.map(|it| portable(Kind::Subscription, arn, &it)));
        subscriptions.sort_by_cached_key(|it| subscription_name(name, it));
        Ok(Topic {
            settings,
            subscriptions,
        })
    }

    /// Adds the groups and their recurring schedules. The queues and topics must have been read.
    async fn read_schedules(&mut self, client: &Client) -> Result<(), RequestFailed> {
        let groups = schedules::list_groups(client).await?;
        let recurring = schedules::list_recurring(client).await?;
        let resources = &mut self.resources;
        let needed = groups
            .into_iter()
            .filter(|it| it.id != DEFAULT_GROUP || it.settings.has("tags"));
        let needed = needed.map(|it| (it.id.clone(), portable(Kind::ScheduleGroup, "", &it)));
        resources.schedule_groups = needed.collect();
        for schedule in recurring {
            let (name, group) = (&schedule.id, split_name(&schedule.id).0);
            let has_group = group == DEFAULT_GROUP || resources.schedule_groups.contains_key(group);
            let problem = (!has_group).then_some("its group is being created or deleted");
            if let Some(problem) = problem.or_else(|| schedule_problem(&schedule.settings)) {
                self.warnings
                    .push(format!("schedule {name} was left out, because {problem}"));
                continue;
            }
            let mut settings = portable(Kind::Schedule, &schedule.arn, &schedule);
            // A target may have been deleted, and a file can refer to an undeclared one only by its ARN.
            for (key, service) in [
                ("queue", "sqs"),
                ("dead-letter-queue", "sqs"),
                ("topic", "sns"),
            ] {
                let target = settings.text(key);
                let is_declared = match service {
                    "sqs" => resources.queues.contains_key(target),
                    _ => resources.topics.contains_key(target),
                };
                if !is_declared && !target.is_empty() && !target.starts_with("arn:") {
                    settings.set(key, Scope::unknown().arn(service, target));
                }
            }
            resources.schedules.insert(schedule.id, settings);
        }
        Ok(())
    }

    /// Removes the pauses that have ended, and the reserved tags that hold no valid control.
    fn remove_inactive_controls(&mut self) {
        let now = now();
        for (name, queue) in &mut self.resources.queues {
            if is_ended_pause(Control::Paused, queue.text("paused"), now) {
                queue.remove("paused");
            }
            let Some(Value::Object(mut tags)) = queue.remove("tags") else {
                continue;
            };
            let reserved = tags.keys().filter(|key| key.starts_with(PREFIX));
            self.warnings.extend(reserved.map(|key| {
                format!("the tag {key} of queue {name} was left out, because it is not a valid delivery control")
            }));
            tags.retain(|key, _| !key.starts_with(PREFIX));
            if !tags.is_empty() {
                queue.set("tags", tags);
            }
        }
    }

    /// Removes the references to queues that were deleted, because they could not be applied.
    fn remove_dangling_references(&mut self) {
        let Resources {
            queues,
            topics,
            mappings,
            ..
        } = &mut self.resources;
        let names = BTreeSet::from_iter(queues.keys().cloned());
        let is_gone =
            |name: &str| !name.is_empty() && !name.starts_with("arn:") && !names.contains(name);
        let mut is_kept = |subject: String, settings: &mut Settings| {
            let (queue, dead) = (settings.text("queue"), settings.text("dead-letter-queue"));
            if is_gone(queue) {
                self.warnings.push(format!(
                    "{subject} was left out, because its queue does not exist"
                ));
                return false;
            }
            if is_gone(dead) {
                self.warnings.push(format!("the redrive policy of {subject} was left out, because the queue {dead} does not exist"));
                settings.remove("dead-letter-queue");
                settings.remove("max-receive-count");
            }
            true
        };
        for (name, queue) in queues {
            is_kept(format!("queue {name}"), queue);
            // A permission may name a queue that does not exist, but only by its ARN.
            if let Some(Value::Array(sources)) = queue.remove("redrive-source-queues") {
                let names = sources.iter().filter_map(Value::as_str);
                let arn = |name: &str| {
                    if is_gone(name) {
                        Scope::unknown().arn("sqs", name)
                    } else {
                        name.to_owned()
                    }
                };
                queue.set("redrive-source-queues", Value::from_iter(names.map(arn)));
            }
        }
        for (name, topic) in topics {
            topic.subscriptions.retain_mut(|it| {
                is_kept(format!("subscription {}", subscription_name(name, it)), it)
            });
        }
        mappings.retain_mut(|it| is_kept(format!("mapping {}", mapping_name(it)), it));
    }

    /// Removes the permissions that applying the subscriptions adds again.
    fn remove_implied_statements(&mut self) {
        let scope = Scope::unknown();
        let subscribed = plan::items(&self.resources)
            .into_iter()
            .filter(|it| it.kind == Kind::Queue && !it.topics.is_empty());
        for Item { name, topics, .. } in subscribed {
            let Some(queue) = self.resources.queues.get_mut(&name) else {
                continue;
            };
            let policy = queue.remove("policy").unwrap_or_default();
            let mut granted = policy::granted_topics(&policy);
            for topic in topics {
                granted.remove(&scope.arn("sns", &topic));
            }
            match policy::with_topics(&policy, &scope.arn("sqs", &name), &granted) {
                Value::Null => {}
                policy => queue.set("policy", policy),
            }
        }
    }
}
