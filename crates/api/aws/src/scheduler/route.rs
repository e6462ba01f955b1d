//! Determines the action of a request from its method and path.

use http::request::Parts;
use serde_json::Value;
use squorum_aws_protocol::Response;
use squorum_aws_protocol::rest::{Query, decode};
use squorum_pipeline::{Category, Permission, Signature};
use squorum_sigv4::is_normal_path;

use super::{SERVICE, SchedulerError};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    CreateSchedule,
    GetSchedule,
    UpdateSchedule,
    DeleteSchedule,
    ListSchedules,
    CreateScheduleGroup,
    GetScheduleGroup,
    DeleteScheduleGroup,
    ListScheduleGroups,
    ListTagsForResource,
    TagResource,
    UntagResource,
}

#[derive(Debug)]
pub(crate) struct Route {
    pub(crate) action: Action,
    /// The decoded name or ARN in the path, or an empty string if there is none.
    resource: String,
    query: Query,
}

/// Returns `true` if the path starts like that of an action.
pub(crate) fn has_path(head: &Parts) -> bool {
    let first = head.uri.path().as_bytes().split(|it| *it == b'/').nth(1);
    matches!(first, Some(b"schedules" | b"schedule-groups" | b"tags"))
}

impl Route {
    pub(crate) fn resolve(head: &Parts) -> Result<Route, Box<Response>> {
        let path = head.uri.path();
        let segments = path.trim_matches('/');
        let (collection, resource) = segments.split_once('/').unwrap_or((segments, ""));
        let unknown = || Box::new(SchedulerError::UnknownOperation.response());
        let action = match (head.method.as_str(), collection, resource) {
            _ if !is_normal_path(path) => return Err(unknown()),
            ("GET", "schedules", "") => Action::ListSchedules,
            ("POST", "schedules", _) => Action::CreateSchedule,
            ("GET", "schedules", _) => Action::GetSchedule,
            ("PUT", "schedules", _) => Action::UpdateSchedule,
            ("DELETE", "schedules", _) => Action::DeleteSchedule,
            ("GET", "schedule-groups", "") => Action::ListScheduleGroups,
            ("POST", "schedule-groups", _) => Action::CreateScheduleGroup,
            ("GET", "schedule-groups", _) => Action::GetScheduleGroup,
            ("DELETE", "schedule-groups", _) => Action::DeleteScheduleGroup,
            ("GET", "tags", _) => Action::ListTagsForResource,
            ("POST", "tags", _) => Action::TagResource,
            ("DELETE", "tags", _) => Action::UntagResource,
            _ => return Err(unknown()),
        };
        Ok(Route {
            action,
            resource: decode(resource),
            query: Query::of(head),
        })
    }

    /// Adds the members that are in the path and the query string to those of the body.
    pub(super) fn add_members(&self, request: &mut Value) {
        let member = if self.action.is_tagging() {
            "ResourceArn"
        } else {
            "Name"
        };
        request[member] = self.resource.as_str().into();
        let names: &[(&str, &str)] = match self.action {
            Action::GetSchedule | Action::DeleteSchedule | Action::DeleteScheduleGroup => {
                &[("GroupName", "groupName"), ("ClientToken", "clientToken")]
            }
            Action::ListSchedules | Action::ListScheduleGroups => &[
                ("GroupName", "ScheduleGroup"),
                ("NamePrefix", "NamePrefix"),
                ("State", "State"),
                ("NextToken", "NextToken"),
                ("MaxResults", "MaxResults"),
            ],
            _ => &[],
        };
        for (member, parameter) in names {
            request[*member] = self.query.values(parameter).next().into();
        }
        request["TagKeys"] = self.query.values("TagKeys").collect();
    }
}

impl Action {
    /// All actions, in the order of their declaration.
    pub(crate) const ALL: [Action; 12] = [
        Action::CreateSchedule,
        Action::GetSchedule,
        Action::UpdateSchedule,
        Action::DeleteSchedule,
        Action::ListSchedules,
        Action::CreateScheduleGroup,
        Action::GetScheduleGroup,
        Action::DeleteScheduleGroup,
        Action::ListScheduleGroups,
        Action::ListTagsForResource,
        Action::TagResource,
        Action::UntagResource,
    ];

    pub(crate) fn permission(self) -> &'static str {
        match self {
            Action::CreateSchedule => "scheduler:CreateSchedule",
            Action::GetSchedule => "scheduler:GetSchedule",
            Action::UpdateSchedule => "scheduler:UpdateSchedule",
            Action::DeleteSchedule => "scheduler:DeleteSchedule",
            Action::ListSchedules => "scheduler:ListSchedules",
            Action::CreateScheduleGroup => "scheduler:CreateScheduleGroup",
            Action::GetScheduleGroup => "scheduler:GetScheduleGroup",
            Action::DeleteScheduleGroup => "scheduler:DeleteScheduleGroup",
            Action::ListScheduleGroups => "scheduler:ListScheduleGroups",
            Action::ListTagsForResource => "scheduler:ListTagsForResource",
            Action::TagResource => "scheduler:TagResource",
            Action::UntagResource => "scheduler:UntagResource",
        }
    }

    pub(super) fn is_tagging(self) -> bool {
        matches!(
            self,
            Action::ListTagsForResource | Action::TagResource | Action::UntagResource
        )
    }

    pub(super) fn declaration(self) -> squorum_pipeline::Action<'static> {
        let name = &self.permission()[SERVICE.len() + 1..];
        squorum_pipeline::Action {
            service: SERVICE,
            name,
            permission: Permission::Policy(self.permission()),
            signature: Signature::Required,
            category: match name.starts_with("Get") || name.starts_with("List") {
                true => Category::Read,
                false => Category::Write,
            },
        }
    }
}
