//! Finds the counterparts of declared resources at an endpoint.

use std::collections::{BTreeMap, BTreeSet};

use squorum_schedules::DEFAULT_GROUP;

use super::Target;
use crate::model::{Kind, subscription_name};
use crate::plan::{Item, link};
use crate::remote::identities::{self, Identity};
use crate::remote::{
    Existing, RequestFailed, found, mappings, queues, read_all, schedules, subscriptions, topics,
};
use crate::scope::Scope;

impl Target {
    fn positions(&self, kind: Kind) -> Vec<usize> {
        (0..self.items.len())
            .filter(|index| self.items[*index].kind == kind)
            .collect()
    }

    fn store(&mut self, positions: &[usize], found: Vec<Option<Existing>>) {
        for (index, existing) in positions.iter().zip(found) {
            self.learn_scope(existing.as_ref().map_or("", |it| &it.arn));
            self.items[*index].existing = existing;
        }
    }

    pub(super) fn learn_scope(&mut self, arn: &str) {
        self.scope = self.scope.take().or_else(|| Scope::of_arn(arn));
    }

    /// Finds the queues in a list, because `GetQueueUrl` creates a missing queue at an endpoint that
    /// creates queues on first use.
    pub(super) async fn read_queues(&mut self, external: bool) -> Result<(), RequestFailed> {
        let mut positions = self.positions(Kind::Queue);
        positions.retain(|index| self.items[*index].is_external == external);
        // Even for a file without queues, the list shows whether the endpoint is an SQS server.
        if positions.is_empty() && (external || !self.is_complete) {
            return Ok(());
        }
        let urls = match queues::queue_urls(&self.client).await {
            // A user can be allowed to manage some queues without being allowed to list all.
            Err(failure) if failure.error.is_denied() => self.look_up(&positions).await?,
            listed => listed?,
        };
        positions.retain(|index| urls.contains_key(&self.items[*index].name));
        let queues = positions.iter().map(|index| &self.items[*index]);
        let reads = Vec::from_iter(queues.map(|it| {
            queues::read(
                &self.client,
                &it.name,
                &urls[&it.name],
                (self.is_complete && !external)
                    || it.declared.has("tags")
                    || it.declared.controls().next().is_some(),
            )
        }));
        let found = read_all(reads).await?;
        self.store(&positions, found);
        Ok(())
    }

    async fn look_up(&self, queues: &[usize]) -> Result<BTreeMap<String, String>, RequestFailed> {
        let names = Vec::from_iter(queues.iter().map(|index| self.items[*index].name.clone()));
        let reads = Vec::from_iter(names.iter().map(|name| queues::url(&self.client, name)));
        let urls = read_all(reads).await?;
        Ok(names
            .into_iter()
            .zip(urls)
            .filter_map(|(name, url)| Some((name, url?)))
            .collect())
    }

    pub(super) async fn read_topics(&mut self) -> Result<(), RequestFailed> {
        let mut positions = self.positions(Kind::Topic);
        if self.scope.is_none() && !positions.is_empty() {
            let arns = topics::arns(&self.client).await?;
            self.learn_scope(arns.values().next().map_or("", String::as_str));
        }
        let Some(scope) = self.scope.clone() else {
            return Ok(());
        };
        let arns = Vec::from_iter(
            positions
                .iter()
                .map(|index| scope.arn("sns", &self.items[*index].name)),
        );
        let read = |(index, arn): (&usize, _)| {
            let declared = Some(&self.items[*index].declared);
            topics::read(&self.client, arn, declared.filter(|_| !self.is_complete))
        };
        let reads = Vec::from_iter(
            positions
                .iter()
                .zip(arns.iter().map(String::as_str))
                .map(read),
        );
        let topics = read_all(reads).await?;
        self.store(&positions, topics);
        positions.retain(|index| self.items[*index].existing.is_some());
        for topic in positions {
            self.read_subscriptions(topic, &scope).await?;
        }
        Ok(())
    }

    /// Reads the subscriptions of a topic, which follow it in the list of items.
    async fn read_subscriptions(
        &mut self,
        topic: usize,
        scope: &Scope,
    ) -> Result<(), RequestFailed> {
        let count = self.items[topic + 1..]
            .iter()
            .take_while(|it| it.kind == Kind::Subscription)
            .count();
        if count == 0 && !self.is_complete {
            return Ok(());
        }
        let arn = scope.arn("sns", &self.items[topic].name);
        let mut listed = found(subscriptions::list(&self.client, &arn).await)?.unwrap_or_default();
        listed.sort_by_key(|it| it.arn.is_none());
        let (mut positions, mut reads) = (Vec::new(), Vec::new());
        let mut others = Vec::from_iter(&listed);
        let (mut declared, mut similar) = (BTreeSet::new(), BTreeMap::new());
        for index in topic + 1..=topic + count {
            let desired = self.items[index].desired(scope);
            for it in listed.iter().filter(|it| it.matches(&desired)) {
                if !subscriptions::has_other_password(&self.client, it, &desired).await? {
                    declared.extend(&it.arn);
                    others.retain(|other| !std::ptr::eq(*other, it));
                    positions.push(index);
                    reads.push(subscriptions::read(&self.client, it));
                    break;
                }
            }
            if desired.has("url") {
                let arns = listed.iter().filter(|it| it.resembles(&desired));
                similar.extend(arns.filter_map(|it| Some((it.arn.as_ref()?, index))));
            }
        }
        let found = read_all(reads).await?;
        for (arn, index) in similar.into_iter().filter(|it| !declared.contains(it.0)) {
            self.warnings.push(format!(
                "the subscription {} also exists with another password or query, and both receive \
                 messages; to remove the other one, run `squorum topic unsubscribe {arn}`",
                self.items[index].name
            ));
        }
        for it in others {
            let mut existing = Existing {
                id: it.arn.clone().unwrap_or_default(),
                ..Existing::default()
            };
            existing
                .settings
                .set(it.key().unwrap_or("url"), it.endpoint.as_str());
            let settings = scope.generalize(Kind::Subscription, &existing.settings);
            let name = subscription_name(&self.items[topic].name, &settings);
            self.other_subscriptions
                .push(Item::found(Kind::Subscription, name, existing));
        }
        self.store(&positions, found);
        Ok(())
    }

    pub(super) async fn read_identities(&mut self) -> Result<(), RequestFailed> {
        let positions = [Kind::User, Kind::Role]
            .map(|kind| self.positions(kind))
            .concat();
        if self.scope.is_none() && !positions.is_empty() {
            self.scope = Some(identities::scope(&self.client).await?);
        }
        let declared = positions.iter().map(|index| &self.items[*index]);
        let reads = Vec::from_iter(declared.map(|it| {
            Identity(&self.client, it.kind, &it.name)
                .read(self.is_complete || it.declared.has("policy"))
        }));
        match read_all(reads).await {
            // A cluster without root keys has no roles. Creating them reports the problem, and does
            // not keep a node from creating the other resources.
            Err(failure) if failure.error.lacks_root_keys() => {
                self.iam_failure = Some(failure.error.to_string())
            }
            found => self.store(&positions, found?),
        }
        Ok(())
    }

    pub(super) async fn read_schedules(&mut self) -> Result<(), RequestFailed> {
        let groups = self.positions(Kind::ScheduleGroup);
        let declared = groups.iter().map(|index| &self.items[*index]);
        let reads = Vec::from_iter(
            declared
                .map(|it| schedules::read_group(&self.client, &it.name, it.declared.has("tags"))),
        );
        let found = read_all(reads).await?;
        self.store(&groups, found.into_iter().map(Option::flatten).collect());
        let positions = self.positions(Kind::Schedule);
        let names = positions.iter().map(|index| &self.items[*index].name);
        let reads = Vec::from_iter(names.map(|name| schedules::read(&self.client, name)));
        let found = read_all(reads).await?;
        self.store(&positions, found);
        if self.scope.is_none() && !positions.is_empty() {
            // The ARN of a schedule's role needs the account, and the default group always exists.
            let group = schedules::read_group(&self.client, DEFAULT_GROUP, false).await?;
            self.learn_scope(&group.unwrap_or_default().arn);
        }
        Ok(())
    }

    /// Reads the queues that the file only refers to by their ARNs, and adds them before the other items.
    pub(super) async fn read_references(&mut self) -> Result<(), RequestFailed> {
        let needs_scope = |it: &Item| {
            let is_arn = |key| it.declared.text(key).starts_with("arn:");
            ["function", "url", "policy"]
                .iter()
                .any(|key| it.declared.has(key))
                || ["queue", "dead-letter-queue"].into_iter().any(is_arn)
        };
        if self.scope.is_none() && self.items.iter().any(needs_scope) {
            self.scope = identities::scope(&self.client).await.ok();
        }
        let scope = self.known_scope();
        let external = link(&mut self.items, &scope);
        self.items.splice(..0, external);
        match Box::pin(self.read_queues(true)).await {
            // A user may be allowed to refer to a queue without being allowed to read it.
            Err(failure) if failure.error.is_denied() => self.items.retain(|it| !it.is_external),
            read => read?,
        }
        Ok(())
    }

    pub(super) async fn read_mappings(&mut self) -> Result<(), RequestFailed> {
        let declared = self.positions(Kind::Mapping);
        if declared.is_empty() {
            return Ok(());
        }
        let listed = mappings::list(&self.client).await?;
        self.learn_scope(listed.first().map_or("", |it| &it.arn));
        let scope = self.scope.clone().unwrap_or_else(Scope::unknown);
        let name = crate::model::mapping_name;
        let mut listed = BTreeMap::from_iter(listed.into_iter().map(|it| (name(&it.settings), it)));
        let (mut positions, mut reads) = (Vec::new(), Vec::new());
        for index in declared {
            let item: &Item = &self.items[index];
            if let Some(mapping) = listed.remove(&name(&item.desired(&scope))) {
                positions.push(index);
                reads.push(mappings::read(
                    &self.client,
                    mapping,
                    item.declared.has("tags"),
                ));
            }
        }
        let found = read_all(reads).await?;
        self.store(&positions, found);
        Ok(())
    }
}
