//! Connects the EventBridge Scheduler API to the request pipeline.

use bytes::Bytes;
use serde_json::Value;
use squorum_audit::HIDDEN;
use squorum_aws_protocol::query::model::{elements, read_json, tag_condition_keys};
use squorum_aws_protocol::{Response, rest};
use squorum_pipeline::{AccessRequest, Call, Requirement, Resource};
use squorum_schedules::groups::{self, Tags};
use squorum_schedules::{DEFAULT_GROUP, GroupArn, ScheduleError};
use squorum_types::service::Authorized;

use super::actions::{self, Context};
use super::error::invalid;
use super::{Action, Route, SchedulerError, definition, model};

/// Maximum size of a request body. A JSON escape sequence takes six bytes for one byte of the input.
const BODY_BYTES_MAX: usize = 7 * definition::INPUT_BYTES_MAX;

pub(crate) struct Operation<'r> {
    route: Route,
    body: &'r Bytes,
    base_url: &'r str,
    is_declared: bool,
}

/// The group that a request refers to. A missing group is reported only after authorization.
#[derive(Debug)]
pub(crate) struct Target {
    pub(super) group: GroupArn,
    pub(super) tags: Tags,
}

impl<'r> Operation<'r> {
    pub(crate) fn new(route: Route, body: &'r Bytes, base_url: &'r str) -> Self {
        Operation {
            route,
            body,
            base_url,
            is_declared: false,
        }
    }

    /// Marks the request as one that the node makes for its resources file.
    pub(crate) fn declared(self) -> Self {
        Operation {
            is_declared: true,
            ..self
        }
    }
}

impl Target {
    /// Describes a resource in the group's account and region, given the last part of its ARN.
    fn resource(&self, path: &str) -> Resource<'_> {
        let GroupArn {
            region, account, ..
        } = &self.group;
        let kind = match path.starts_with("schedule/") {
            true => "AWS::Scheduler::Schedule",
            false => "AWS::Scheduler::ScheduleGroup",
        };
        let arn = format!(
            "arn:{}:scheduler:{region}:{account}:{path}",
            region.partition()
        );
        let mut resource = Resource::new(kind, arn, account.as_str(), region);
        resource.tags = Some(Box::new(|| Ok(self.tags.clone().into_iter().collect())));
        resource
    }

    /// Describes a schedule of the group. It has the tags of the group.
    pub(super) fn schedule(&self, name: &str) -> Resource<'_> {
        self.resource(&format!("schedule/{}/{name}", self.group.name()))
    }
}

impl squorum_pipeline::Operation for Operation<'_> {
    type Input = Value;
    type Target = Target;
    type Output = Value;
    type Error = SchedulerError;
    type Response = Response;

    fn action(&self) -> squorum_pipeline::Action<'_> {
        self.route.action.declaration()
    }

    fn decode(&mut self) -> Result<Value, SchedulerError> {
        // The error for a body that is only a string would quote that string.
        if self
            .body
            .trim_ascii_start()
            .first()
            .is_some_and(|it| *it != b'{')
        {
            return Err(invalid("The request body is not a JSON object."));
        }
        let mut request = rest::parse_body(self.body, BODY_BYTES_MAX)
            .map_err(|reason| invalid(format_args!("The request body is not valid: {reason}")))?;
        self.route.add_members(&mut request);
        definition::reject_unsupported(&request)?;
        read_json(model::members(self.route.action), request).map_err(SchedulerError::Validation)
    }

    fn parameters(&self, request: &Value) -> Option<Value> {
        let mut parameters = request.clone();
        if let Some(input) = parameters.pointer_mut("/Target/Input") {
            *input = HIDDEN.into();
        }
        Some(parameters)
    }

    async fn load(&self, call: &Call<'_>, request: &Value) -> Result<Target, SchedulerError> {
        call.backend.catch_up().await?;
        let (action, caller) = (self.route.action, &call.caller);
        let named = |member: &str| {
            let name = request[member].as_str().unwrap_or(DEFAULT_GROUP);
            GroupArn::new(caller.region.clone(), caller.account.clone(), name)
        };
        let group = match action {
            _ if action.is_tagging() => request["ResourceArn"].as_str().and_then(GroupArn::parse),
            Action::CreateScheduleGroup
            | Action::GetScheduleGroup
            | Action::DeleteScheduleGroup => named("Name"),
            _ => named("GroupName"),
        };
        let group = group.ok_or_else(|| {
            invalid(
                "ResourceArn must have the form arn:aws:scheduler:REGION:ACCOUNT:schedule-group/NAME. \
                 Only schedule groups have tags.",
            )
        })?;
        let is_list = matches!(action, Action::ListSchedules | Action::ListScheduleGroups);
        let tags = match groups::find(call.backend, &group) {
            Ok(record) if !is_list => record.value.tags,
            Ok(_) | Err(ScheduleError::NoGroup(_)) => Tags::new(),
            Err(error) => return Err(error.into()),
        };
        Ok(Target { group, tags })
    }

    fn describe<'a>(
        &'a self,
        _: &'a Call<'_>,
        request: &'a Value,
        target: &'a Target,
    ) -> Result<AccessRequest<'a>, SchedulerError> {
        let action = self.route.action;
        let mut access = AccessRequest::from(match action {
            // As on AWS, the permission to list cannot be limited to one group.
            Action::ListSchedules => target.resource("schedule/*/*"),
            Action::ListScheduleGroups => target.resource("schedule-group/*"),
            Action::CreateSchedule
            | Action::GetSchedule
            | Action::UpdateSchedule
            | Action::DeleteSchedule => {
                target.schedule(request["Name"].as_str().unwrap_or_default())
            }
            _ => target.resource(&format!("schedule-group/{}", target.group.name())),
        });
        access.keys = tag_condition_keys(request);
        if action == Action::CreateScheduleGroup && elements(request, "Tags").next().is_some() {
            let tagging = Action::TagResource.permission();
            access.additional.push((tagging, Requirement::Allowed));
        }
        Ok(access)
    }

    async fn execute(
        &self,
        call: &Call<'_>,
        request: Value,
        target: Authorized<Target>,
    ) -> Result<Value, SchedulerError> {
        let context = Context {
            call,
            request: &request,
            target: &target,
            base_url: self.base_url,
            is_declared: self.is_declared,
        };
        actions::run(&context, self.route.action).await
    }

    fn response_elements(&self, output: &Value) -> Option<Value> {
        Some(output.clone())
    }

    fn encode(&self, _: &str, result: Result<Value, SchedulerError>) -> Response {
        match result {
            Ok(body) => rest::success(200, body.to_string()),
            Err(error) => error.response(),
        }
    }
}
