//! Builds the model from a parsed file, and collects the file's mistakes.

use std::collections::BTreeMap;

use serde_json::Value;
use squorum_functions::mask_password;
use squorum_schedules::{DEFAULT_GROUP, is_valid_name};
use squorum_topics::TopicArn;
use squorum_types::limits::TAGS_MAX;
use squorum_types::{AccountId, QueueName, Region};

use super::nearest::{excerpt, key_suggestion, suggestion};
use super::tree::{Node, Shape};
use super::{Mistake, rules, values};
use crate::model::schedule::{join_name, split_name};
use crate::model::{
    ITEM_FAILURES_TAG, Kind, Resources, Settings, Topic, mapping_name, subscription_name,
};
use crate::scope::Scope;

const TOP_LEVEL_KEYS: [&str; 10] = [
    "name",
    "users",
    "queues",
    "topics",
    "mappings",
    "roles",
    "schedule-groups",
    "schedules",
    "account",
    "region",
];
const NAME_RULE: &str = "must consist of 1 to 64 letters, digits and the characters -_.";
/// Reading stops at this number of mistakes, because finding suggestions takes time.
const MISTAKES_MAX: usize = 200;

#[derive(Default)]
struct Reader {
    names: values::Names,
    is_named: bool,
    /// The account and region whose ARNs in the file stand for those of the target.
    origin: Option<Scope>,
    /// The line on which each subscription, mapping, schedule and role was first declared.
    declared: BTreeMap<(Kind, String), usize>,
    mistakes: Vec<Mistake>,
}

/// Reads the top-level keys that are not resources.
fn header(reader: &mut Reader, root: &Node) -> Resources {
    let mut resources = Resources::default();
    for (key, node) in reader.table(Some(root), "the file") {
        if key != "$schema" && !TOP_LEVEL_KEYS.contains(&key.as_str()) {
            reader.report(
                node,
                format!(
                    "unknown key `{}`{}",
                    excerpt(key),
                    suggestion(key, TOP_LEVEL_KEYS)
                ),
            );
        }
    }
    resources.name = reader.parsed(
        root.member("name"),
        |name| is_valid_name(name).then(|| name.to_owned()),
        &format!("name {NAME_RULE}"),
    );
    reader.is_named = resources.name.is_some();
    resources.account = reader.parsed(
        root.member("account"),
        AccountId::parse,
        "account must be a string of 12 digits",
    );
    resources.region = reader.parsed(
        root.member("region"),
        Region::parse,
        "region must be a name such as \"us-east-1\"",
    );
    let region = resources.region.clone().unwrap_or_default();
    reader.origin = resources
        .account
        .as_ref()
        .map(|account| Scope::new(account, &region));
    resources
}

pub(super) fn resources(root: &Node) -> Result<Resources, Vec<Mistake>> {
    let mut reader = Reader::default();
    let mut resources = header(&mut reader, root);
    let queues = reader.table(root.member("queues"), "queues");
    reader.names.queues = queues.iter().map(|(name, _)| name.clone()).collect();
    for (name, node) in queues {
        if let Err(error) = QueueName::parse(name) {
            reader.report(
                node,
                format!(
                    "invalid queue name `{}`: it {error}, and may end in .fifo",
                    excerpt(name)
                ),
            );
        }
        resources
            .queues
            .insert(name.clone(), reader.settings(Kind::Queue, name, node));
    }
    for (name, node) in reader.table(root.member("topics"), "topics") {
        resources
            .topics
            .insert(name.clone(), reader.topic(name, node));
    }
    for node in reader.list(root.member("mappings"), "mappings") {
        let mut mapping = reader.settings(Kind::Mapping, "", node);
        // Lambda's own default would delete the messages that a function reports as failed.
        if !mapping.has("report-batch-item-failures") {
            mapping.set("report-batch-item-failures", true);
            mapping.set_tag(ITEM_FAILURES_TAG, Some("optional".into()));
        }
        reader.check_unique(Kind::Mapping, &mapping_name(&mapping), "", node);
        resources.mappings.push(mapping);
    }
    resources.users = reader.identities(Kind::User, root);
    resources.roles = reader.identities(Kind::Role, root);
    reader.schedules(root, &mut resources);
    for (name, message) in rules::between_queues(&resources) {
        reader.report(
            root.member("queues")
                .and_then(|it| it.member(name))
                .unwrap_or(root),
            message,
        );
    }
    reader.mistakes.sort_by_key(|mistake| mistake.line);
    if reader.mistakes.is_empty() {
        Ok(resources)
    } else {
        Err(reader.mistakes)
    }
}

impl Reader {
    fn report(&mut self, node: &Node, message: String) {
        self.mistakes.push(Mistake {
            line: node.line,
            message,
        });
    }

    fn table<'a>(&mut self, node: Option<&'a Node>, subject: &str) -> &'a [(String, Node)] {
        match node.filter(|_| self.mistakes.len() < MISTAKES_MAX) {
            Some(Node {
                shape: Shape::Table(members),
                ..
            }) => return members,
            Some(node) => self.report(
                node,
                format!(
                    "{subject} must be a table, but is {}",
                    values::describe(&node.to_value())
                ),
            ),
            None => {}
        }
        &[]
    }

    fn list<'a>(&mut self, node: Option<&'a Node>, header: &str) -> &'a [Node] {
        match node {
            Some(Node {
                shape: Shape::List(elements),
                ..
            }) => return elements,
            Some(node) => self.report(
                node,
                format!("expected a list of tables; in TOML, start each one with [[{header}]]"),
            ),
            None => {}
        }
        &[]
    }

    fn parsed<T>(
        &mut self,
        node: Option<&Node>,
        parse: fn(&str) -> Option<T>,
        rule: &str,
    ) -> Option<T> {
        let value = node?.to_value();
        let digits = value.as_u64().map(|it| it.to_string());
        let parsed = value.as_str().or(digits.as_deref()).and_then(parse);
        if parsed.is_none() {
            self.report(
                node?,
                format!("{rule}, but is {}", values::describe(&value)),
            );
        }
        parsed
    }

    fn topic(&mut self, name: &str, node: &Node) -> Topic {
        if TopicArn::new(Region::default(), AccountId::default(), name).is_none() {
            let rule = "it can only include alphanumeric characters, hyphens, or underscores, 1 to 256 in length, and may end in .fifo";
            self.report(
                node,
                format!("invalid topic name `{}`: {rule}", excerpt(name)),
            );
        }
        let mut topic = Topic {
            settings: self.settings(Kind::Topic, name, node),
            subscriptions: Vec::new(),
        };
        for node in self.list(
            node.member("subscriptions"),
            &format!("topics.{}.subscriptions", excerpt(name)),
        ) {
            let subscription = self.settings(Kind::Subscription, name, node);
            let shown = subscription_name(name, &subscription);
            let url = mask_password(subscription.text("url"));
            self.check_unique(Kind::Subscription, &shown, &url, node);
            topic.subscriptions.push(subscription);
        }
        topic
    }

    fn identities(&mut self, kind: Kind, root: &Node) -> BTreeMap<String, Settings> {
        let (mut identities, key) = (BTreeMap::new(), format!("{kind}s"));
        for (name, node) in self.table(root.member(&key), &key) {
            let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_+=,.@-".contains(it);
            if !(1..=64).contains(&name.len()) || !name.chars().all(is_allowed) {
                let rule = "it must consist of 1 to 64 letters, digits and the characters _+=,.@-";
                self.report(
                    node,
                    format!("invalid {kind} name `{}`: {rule}", excerpt(name)),
                );
            }
            // IAM ignores the case of a name.
            self.check_unique(kind, &name.to_ascii_lowercase(), "", node);
            identities.insert(name.clone(), self.settings(kind, name, node));
        }
        identities
    }

    /// Reads the schedule groups and the schedules. The topics must have been read.
    fn schedules(&mut self, root: &Node, resources: &mut Resources) {
        self.names.topics = resources.topics.keys().cloned().collect();
        let groups = &mut resources.schedule_groups;
        for (name, node) in self.table(root.member("schedule-groups"), "schedule-groups") {
            if !is_valid_name(name) {
                self.report(
                    node,
                    format!("invalid group name `{}`: it {NAME_RULE}", excerpt(name)),
                );
            }
            groups.insert(name.clone(), self.settings(Kind::ScheduleGroup, name, node));
        }
        for (key, node) in self.table(root.member("schedules"), "schedules") {
            let ((group, name), shown) = (split_name(key), excerpt(key));
            if !is_valid_name(name) {
                self.report(
                    node,
                    format!("invalid schedule name `{shown}`: it {NAME_RULE}"),
                );
            } else if group != DEFAULT_GROUP && !groups.contains_key(group) {
                let hint = suggestion(group, groups.keys().map(String::as_str));
                self.report(
                    node,
                    format!("schedule {shown}: its group is not declared in schedule-groups{hint}"),
                );
            }
            let name = join_name(group, name);
            self.check_unique(Kind::Schedule, &name, "", node);
            resources
                .schedules
                .insert(name, self.settings(Kind::Schedule, key, node));
        }
    }

    /// Reports a resource that is declared twice. `url` distinguishes subscriptions of the same name.
    fn check_unique(&mut self, kind: Kind, name: &str, url: &str, node: &Node) {
        // After a mistake, the name may be incomplete.
        let first = self
            .declared
            .insert((kind, format!("{name} {url}")), node.line);
        if let Some(line) = first.filter(|_| self.mistakes.is_empty()) {
            self.report(
                node,
                format!(
                    "the {kind} {} is already declared on line {line}",
                    excerpt(name)
                ),
            );
        }
    }

    /// Reads the settings of a resource. For a subscription, `name` is the name of its topic.
    fn settings(&mut self, kind: Kind, name: &str, node: &Node) -> Settings {
        let subject = match kind {
            Kind::Subscription => format!("subscription of topic {}", excerpt(name)),
            Kind::Mapping => kind.to_string(),
            _ => format!("{kind} {}", excerpt(name)),
        };
        let (mut settings, before) = (Settings::default(), self.mistakes.len());
        for (key, member) in self.table(Some(node), &subject) {
            match self.setting(kind, name, key, member) {
                _ if kind == Kind::Topic && key == "subscriptions" => {}
                Ok((key, value)) => settings.set(key, value),
                Err(problem) => self.report(member, format!("{subject}: {problem}")),
            }
        }
        let tags = settings.get("tags").as_object().map_or(0, |it| it.len());
        if self.is_named && tags + settings.controls().count() == TAGS_MAX {
            self.report(
                node,
                format!(
                    "{subject}: one of its {TAGS_MAX} tags must stay free for the name of the file"
                ),
            );
        }
        if let Some(origin) = &self.origin {
            settings = origin.generalize(kind, &settings);
        }
        if self.mistakes.len() == before
            && let Err((key, problem)) = rules::check(kind, name, &settings)
        {
            self.report(
                node.member(key).unwrap_or(node),
                format!("{subject}: {problem}"),
            );
        }
        settings
    }

    fn setting(
        &self,
        kind: Kind,
        name: &str,
        key: &str,
        node: &Node,
    ) -> Result<(&'static str, Value), String> {
        let is_about_type =
            ["fifo", "fifo-queue", "fifo-topic", "FifoQueue", "FifoTopic"].contains(&key);
        let stem = excerpt(name.trim_end_matches(".fifo"));
        match kind.field(key) {
            Some(field) if field.is_fifo_only && !crate::model::is_fifo(name) => Err(format!(
                "{key} applies only to a FIFO {kind}, whose name ends in .fifo"
            )),
            Some(field) => Ok((
                field.key,
                values::read(kind, field, node.to_value(), &self.names)?,
            )),
            None if is_about_type && matches!(kind, Kind::Queue | Kind::Topic) => Err(format!(
                "unknown key `{key}`; a {kind} is FIFO if its name ends in .fifo, and TOML needs quotes around such a name, as in [{kind}s.\"{stem}.fifo\"]"
            )),
            None if key == "group" && kind == Kind::Schedule => Err(format!(
                "unknown key `group`; the group is part of the name, as in [schedules.\"GROUP/{stem}\"]"
            )),
            None if kind == Kind::User && ["key", "secret", "password"].iter().any(|it| key.contains(it)) => Err(
                "a resources file holds no secrets; create an access key with `squorum user new-key`".to_owned(),
            ),
            None if TOP_LEVEL_KEYS.contains(&key) && key != "queues" => Err(format!(
                "`{key}` belongs at the top level; in TOML, put it before the first table"
            )),
            None => Err(format!(
                "unknown key `{}`{}",
                excerpt(key),
                key_suggestion(kind, key)
            )),
        }
    }
}
