//! Finds the messages that applying a file would delete or leave undelivered.

use squorum_admin_api::schedules::RoleCheck;
use squorum_client::connection::ConnectionArguments;
use squorum_client::dependents;
use squorum_client::output::count;
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_schedules::DEFAULT_GROUP;

use super::Target;
use super::target::with_role;
use crate::model::{Kind, Settings, is_empty};
use crate::plan::{Change, Item};
use crate::remote::RequestFailed;

impl Target {
    /// Describes what a change would lose, in the words that follow "this will".
    pub(crate) async fn losses(
        &self,
        connection: &ConnectionArguments,
        change: &Change,
    ) -> Result<Vec<String>, RequestFailed> {
        let (item, scope) = (&self.items[change.item], self.known_scope());
        let (applied, mut losses) = (item.applied(&scope), Vec::new());
        let changes = |key| change.differences.iter().any(|it| it.setting == key);
        if change.shortens_retention()
            && let messages @ 1.. = self.messages(item).await?
        {
            losses.push(format!(
                "shorten the retention period of queue {}, which deletes up to {}",
                change.name,
                count(messages as usize, "message")
            ));
        }
        let source = scope.name_of("sqs", applied.text("queue"));
        let source = source.and_then(|name| self.item(Kind::Queue, name));
        if changes("filters")
            && !is_empty(applied.get("filters"))
            && let Some(queue) = source.filter(|it| it.existing.is_some())
            && let messages @ 1.. = self.messages(queue).await?
        {
            losses.push(format!(
                "delete the messages that the filters of mapping {} do not match, up to {}",
                change.name,
                count(messages as usize, "message")
            ));
        }
        if changes("policy") {
            losses.extend(cut_off(connection, item, &applied));
        }
        Ok(losses)
    }

    /// Fails if a node says that the role of a changed schedule may not send to its target.
    pub(crate) fn check_roles(
        &self,
        connection: &ConnectionArguments,
        changes: &[Change],
    ) -> Result<(), String> {
        let scope = self.known_scope();
        for change in changes.iter().filter(|it| it.kind == Kind::Schedule) {
            let item = &self.items[change.item];
            let settings = with_role(&item.applied(&scope), &scope);
            let (group, name) = (item.name.split_once('/')).unwrap_or((DEFAULT_GROUP, &item.name));
            let (account, region) = (&scope.account, &scope.region);
            let role = percent_encode(settings.text("role"));
            let targets = ["queue", "topic", "dead-letter-queue"].map(|key| settings.text(key));
            let is_enabled = *settings.get("enabled") != false;
            for target in targets
                .into_iter()
                .filter(|it| is_enabled && !it.is_empty())
            {
                let path = format!(
                    "/schedules/{group}/{name}/check?account={account}&region={region}&role={role}&target={}",
                    percent_encode(target)
                );
                let check = connection.admin().and_then(|it| it.get(&path, TIMEOUT));
                if let Ok(RoleCheck {
                    denial: Some(reason),
                }) = check
                {
                    return Err(format!(
                        "the runs of schedule {} would fail: {reason}",
                        item.name
                    ));
                }
            }
        }
        Ok(())
    }
}

/// Describes the subscriptions that would lose their permission if a queue had the policy in `new`.
pub(super) fn cut_off(
    connection: &ConnectionArguments,
    item: &Item,
    new: &Settings,
) -> Option<String> {
    let old = item.existing.as_ref()?;
    let policies = [&old.settings, new].map(|it| it.get("policy").to_string());
    dependents::cut_off(connection, &old.arn, &policies[0], &policies[1])
}
