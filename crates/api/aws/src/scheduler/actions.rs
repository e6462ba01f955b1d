//! The action handlers. A request has been checked against the service model before it gets here.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use squorum_aws_protocol::query::model::elements;
use squorum_aws_protocol::rest::without_nulls;
use squorum_pipeline::{AccessError, Call};
use squorum_proto::schedule::Group;
use squorum_schedules::groups::{self, Tags};
use squorum_schedules::{ScheduleArn, ScheduleError, is_valid_name, listing, schedules};
use squorum_types::service::Authorized;

use super::definition::{self, seconds, state};
use super::error::invalid;
use super::model::RESULTS_MAX;
use super::operation::Target;
use super::{Action, SchedulerError, role};

type ActionResult = Result<Value, SchedulerError>;

pub(super) struct Context<'a> {
    pub(super) call: &'a Call<'a>,
    pub(super) request: &'a Value,
    pub(super) target: &'a Authorized<Target>,
    /// The scheme and host that clients use to reach this service.
    pub(super) base_url: &'a str,
    /// Whether the node makes the request for its resources file.
    pub(super) is_declared: bool,
}

pub(super) async fn run(context: &Context<'_>, action: Action) -> ActionResult {
    let Context {
        call,
        request,
        target,
        ..
    } = *context;
    let (store, caller, group) = (call.backend, &call.caller, &target.group);
    if (&group.account, &group.region) != (&caller.account, &caller.region) {
        return Err(ScheduleError::NoGroup(group.to_string()).into());
    }
    match action {
        Action::CreateSchedule | Action::UpdateSchedule => return context.define(action).await,
        Action::GetSchedule => {
            let arn = context.schedule_arn()?;
            return Ok(definition::render(&arn, schedules::get(store, &arn).await?));
        }
        Action::DeleteSchedule => {
            schedules::delete(store, caller, &context.schedule_arn()?).await?
        }
        Action::ListSchedules => return context.list_schedules().await,
        Action::CreateScheduleGroup => {
            let (tags, token) = (context.new_tags(&Tags::new())?, context.text("ClientToken"));
            groups::create(store, caller, group, tags, token).await?;
            return Ok(json!({"ScheduleGroupArn": group.to_string()}));
        }
        Action::GetScheduleGroup => return Ok(render_group(&groups::find(store, group)?.value)),
        Action::DeleteScheduleGroup => {
            // As on AWS, the caller must also be allowed to delete the schedules in the group.
            call.authorize(
                Action::DeleteSchedule.permission(),
                &target.schedule("*").into(),
            )?;
            groups::delete(store, group).await?;
        }
        Action::ListScheduleGroups => return context.list_groups(),
        Action::ListTagsForResource => {
            let tags = groups::find(store, group)?.value.tags.into_iter();
            let tags = tags.map(|(key, value)| json!({"Key": key, "Value": value}));
            return Ok(json!({"Tags": Vec::from_iter(tags)}));
        }
        Action::TagResource => {
            let new = context.new_tags(&target.tags)?;
            groups::edit_tags(store, caller, group, |tags| tags.extend(new.clone())).await?;
        }
        Action::UntagResource => {
            let is_kept = |key: &String| elements(request, "TagKeys").all(|it| it != key);
            groups::edit_tags(store, caller, group, |tags| {
                tags.retain(|key, _| is_kept(key))
            })
            .await?;
        }
    }
    Ok(json!({}))
}

impl Context<'_> {
    fn text(&self, member: &str) -> Option<&str> {
        self.request[member].as_str()
    }

    fn schedule_arn(&self) -> Result<ScheduleArn, AccessError> {
        let arn = self
            .text("Name")
            .and_then(|it| self.target.group.schedule(it));
        arn.ok_or(AccessError::Internal)
    }

    /// Implements `CreateSchedule` and `UpdateSchedule`.
    async fn define(&self, action: Action) -> ActionResult {
        let (call, arn) = (self.call, &self.schedule_arn()?);
        let definition = definition::read(self.request, arn, call.backend.now())?;
        role::authorize_passing(call, arn, &definition)?;
        let request = schedules::Request {
            arn,
            definition,
            token: self.text("ClientToken"),
            is_declared: self.is_declared,
            base_url: self.base_url,
            based_on_ms: definition::milliseconds(&self.request["LastModificationDate"]),
        };
        match action {
            Action::CreateSchedule => {
                schedules::create(call.backend, &call.caller, request).await?
            }
            _ => schedules::update(call.backend, &call.caller, request).await?,
        }
        Ok(json!({"ScheduleArn": arn.to_string()}))
    }

    async fn list_schedules(&self) -> ActionResult {
        let ((after, count_max), wanted) = (self.page()?, self.text("State"));
        let query = listing::Query {
            region: &self.call.caller.region,
            account: &self.call.caller.account,
            group: self.text("GroupName"),
            prefix: self.text("NamePrefix").unwrap_or_default(),
            filter: &|_, summary| wanted.is_none_or(|it| it == state(summary.is_disabled)),
            after: &after,
        };
        let page = listing::list(self.call.backend, query, count_max).await?;
        let schedules = page.schedules.iter().map(|(arn, summary)| {
            json!({
                "Arn": arn.to_string(),
                "Name": arn.name(),
                "GroupName": arn.group.name(),
                "State": state(summary.is_disabled),
                "CreationDate": seconds(summary.created_at_ms),
                "LastModificationDate": seconds(summary.modified_at_ms),
                "Target": {"Arn": summary.target_arn},
                // AWS lacks this member. `squorum export` uses it to skip one-time schedules.
                "ScheduleExpression": summary.expression,
            })
        });
        Ok(render_page("Schedules", schedules.collect(), page.next))
    }

    fn list_groups(&self) -> ActionResult {
        let ((after, count_max), caller) = (self.page()?, &self.call.caller);
        let after = after.split('/').next().unwrap_or_default();
        let prefix = self.text("NamePrefix").unwrap_or_default();
        let mut groups = groups::list(self.call.backend, &caller.region, &caller.account)?;
        groups.retain(|it| name_of(it) > after && name_of(it).starts_with(prefix));
        let has_more = groups.len() > count_max;
        groups.truncate(count_max);
        let next = groups.last().filter(|_| has_more);
        let next = next.map(|it| format!("{}/", name_of(it)));
        Ok(render_page(
            "ScheduleGroups",
            groups.iter().map(render_group).collect(),
            next,
        ))
    }

    /// Returns the position after which the page starts, in the form `GROUP/NAME`, and its length.
    fn page(&self) -> Result<(String, usize), SchedulerError> {
        let count_max = self.request["MaxResults"].as_i64().unwrap_or(RESULTS_MAX) as usize;
        let Some(token) = self.text("NextToken") else {
            return Ok((String::new(), count_max));
        };
        let after = URL_SAFE_NO_PAD.decode(token).unwrap_or_default();
        let after = String::from_utf8(after).unwrap_or_default();
        match after.split_once('/') {
            Some((group, name))
                if is_valid_name(group) && (name.is_empty() || is_valid_name(name)) =>
            {
                Ok((after, count_max))
            }
            _ => Err(invalid(
                "Invalid NextToken. Use the token of the previous page.",
            )),
        }
    }

    /// Returns the tags of the request, for a group that has the tags `stored`.
    fn new_tags(&self, stored: &Tags) -> Result<Tags, SchedulerError> {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let mut spellings =
            BTreeMap::from_iter(stored.keys().map(|it| (it.to_lowercase(), it.clone())));
        let mut tags = Tags::new();
        for tag in elements(self.request, "Tags") {
            let key = text(&tag["Key"]);
            // A policy would see only one of two values, because it ignores the case of a key.
            let spelling = spellings.insert(key.to_lowercase(), key.clone());
            if spelling.is_some_and(|it| it != key)
                || tags.insert(key, text(&tag["Value"])).is_some()
            {
                return Err(invalid(
                    "Tag keys must be unique, and must not differ only in case.",
                ));
            }
        }
        Ok(tags)
    }
}

fn name_of(group: &Group) -> &str {
    group.arn.rsplit('/').next().unwrap_or_default()
}

fn render_group(group: &Group) -> Value {
    json!({
        "Arn": group.arn,
        "Name": name_of(group),
        "State": if group.is_deleting { "DELETING" } else { "ACTIVE" },
        "CreationDate": seconds(group.created_at_ms),
        "LastModificationDate": seconds(group.created_at_ms),
    })
}

fn render_page(member: &str, items: Value, next: Option<String>) -> Value {
    let token = next.map(|it| URL_SAFE_NO_PAD.encode(it));
    without_nulls(json!({member: items, "NextToken": token}))
}
