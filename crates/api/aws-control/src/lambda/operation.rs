//! Connects the Lambda API to the request pipeline.

use bytes::Bytes;
use futures::future::BoxFuture;
use serde_json::Value;
use squorum_aws_protocol::{Response, echo, rest, truncate};
use squorum_functions::{FunctionArn, MappingArn, records};
use squorum_pipeline::{AccessRequest, Call, Requirement, Resource, Served};
use squorum_proto::push::Mapping;
use squorum_records::{Record, TypedRecords};
use squorum_types::service::Authorized;

use super::error::{invalid, violation};
use super::route::Action;
use super::{LambdaError, Route, functions, mappings, tags};

const KIND: &str = "AWS::Lambda::EventSourceMapping";
/// Maximum size of a request body. The largest valid request has 10 filters and 50 tags.
const BODY_BYTES_MAX: usize = 256 * 1024;

/// Runs a request through the rest of the pipeline.
pub fn serve<'a>(call: Call<'a>, route: Route, body: &'a Bytes) -> BoxFuture<'a, Served<Response>> {
    Box::pin(call.run(Operation { route, body }))
}

pub(super) struct Operation<'r> {
    route: Route,
    body: &'r Bytes,
}

/// The resources that a request refers to. A missing mapping is reported only after authorization.
#[derive(Debug, Default)]
pub(crate) struct Target {
    arn: Option<MappingArn>,
    mapping: Option<Record<Mapping>>,
    /// The function that the request names.
    pub(super) function: Option<FunctionArn>,
}

/// The request that an action handler serves.
pub(super) struct Context<'a> {
    pub(super) operation: &'a Operation<'a>,
    pub(super) route: &'a Route,
    pub(super) call: &'a Call<'a>,
    pub(super) body: &'a Value,
    pub(super) target: Authorized<Target>,
}

impl Operation<'_> {
    fn access<'a>(
        &self,
        call: &'a Call<'_>,
        body: &Value,
        target: &'a Target,
        mapping: Option<&'a Mapping>,
    ) -> AccessRequest<'a> {
        let (account, region) = (call.caller.account.as_str(), &call.caller.region);
        let mut resource = match (&target.arn, &target.function, self.route.action) {
            (Some(arn), ..) => {
                Resource::new(KIND, echo(&arn.to_string()), arn.account.as_str(), region)
            }
            (_, Some(function), Action::GetFunction | Action::GetFunctionConfiguration) => {
                functions::resource(function)
            }
            _ => Resource::new(KIND, "*".to_owned(), account, region),
        };
        if let Some(mapping) = mapping {
            resource.tags = Some(Box::new(|| Ok(mapping.tags.clone().into_iter().collect())));
        }
        let mut access = AccessRequest::from(resource);
        let function = mapping.map(|it| it.function_arn.clone());
        if let Some(function) = function.or(target.function.as_ref().map(ToString::to_string)) {
            access.keys.add("lambda:functionarn", &function);
        }
        let tags = body["Tags"]
            .as_object()
            .into_iter()
            .flatten()
            .take(tags::COUNT_MAX + 1);
        let tags =
            tags.map(|(key, value)| (truncate(key), truncate(value.as_str().unwrap_or_default())));
        if self.route.action == Action::CreateEventSourceMapping && tags.clone().next().is_some() {
            access
                .additional
                .push(("lambda:TagResource", Requirement::Allowed));
        }
        access.keys.add_request_tags(tags);
        access
            .keys
            .add_tag_keys(self.route.query.values("tagKeys").map(truncate));
        access
    }
}

impl Context<'_> {
    /// Returns the current state of the request's mapping.
    pub(super) fn mapping(&self) -> Result<(&MappingArn, Record<Mapping>), LambdaError> {
        let missing = || match self.route.action {
            Action::ListTags | Action::TagResource | Action::UntagResource => {
                format!(
                    "Event source mapping not found: {}",
                    echo(&self.route.resource)
                )
            }
            _ => "The resource you requested does not exist.".to_owned(),
        };
        let arn = self
            .target
            .arn
            .as_ref()
            .ok_or_else(|| LambdaError::NotFound(missing()))?;
        let record = self.call.backend.get::<Mapping>(&records::mapping(arn))?;
        let record = record.ok_or_else(|| LambdaError::NotFound(missing()))?;
        // A policy may test the mapping's tags and function, which have changed since it was evaluated.
        if self
            .target
            .mapping
            .as_ref()
            .is_none_or(|it| it.revision != record.revision)
        {
            self.authorize(&record.value)?;
        }
        Ok((arn, record))
    }

    /// Checks that the caller would be allowed to perform the request's action on `mapping`.
    pub(super) fn authorize(&self, mapping: &Mapping) -> Result<(), LambdaError> {
        let access = self
            .operation
            .access(self.call, self.body, &self.target, Some(mapping));
        Ok(self.call.authorize(&self.permission(), &access)?)
    }

    /// Checks that no policy denies the request's action for the function that `mapping` leads to, if
    /// the mapping spells its name differently.
    pub(super) fn check_canonical_function(&self, mapping: &Mapping) -> Result<(), LambdaError> {
        let (call, function) = (self.call, FunctionArn::parse(&mapping.function_arn));
        let canonical = |it| functions::canonical(call.backend, &it, &call.caller.region);
        let Some(function) = function.and_then(canonical) else {
            return Ok(());
        };
        let mapping = Mapping {
            function_arn: function.to_string(),
            ..mapping.clone()
        };
        // A mapping that is being created has no resource tags yet.
        let mut access = self
            .operation
            .access(call, self.body, &self.target, Some(&mapping));
        if self.target.mapping.is_none() {
            access.resource.tags = None;
        }
        (access.requirement, access.additional) = (Requirement::NotDenied, Vec::new());
        Ok(call.authorize(&self.permission(), &access)?)
    }

    pub(super) fn permission(&self) -> String {
        format!("lambda:{}", self.route.action.declaration().name)
    }
}

impl squorum_pipeline::Operation for Operation<'_> {
    type Input = Value;
    type Target = Target;
    /// The response body, or `None` if the action has none.
    type Output = Option<Value>;
    type Error = LambdaError;
    type Response = Response;

    fn action(&self) -> squorum_pipeline::Action<'_> {
        self.route.action.declaration()
    }

    fn decode(&mut self) -> Result<Value, LambdaError> {
        rest::parse_body(self.body, BODY_BYTES_MAX).map_err(LambdaError::InvalidContent)
    }

    fn parameters(&self, body: &Value) -> Option<Value> {
        let mut parameters = body.clone();
        let name = match self.route.action {
            Action::ListTags | Action::TagResource | Action::UntagResource => "Resource",
            Action::GetFunction | Action::GetFunctionConfiguration => "FunctionName",
            _ => "UUID",
        };
        if !self.route.resource.is_empty() {
            parameters[name] = self.route.resource.as_str().into();
        }
        for (name, _) in &self.route.query.0 {
            match name.as_str() {
                "tagKeys" => parameters["TagKeys"] = self.route.query.values(name).collect(),
                "EventSourceArn" | "FunctionName" => {
                    parameters[name] = self.route.query.values(name).next().into()
                }
                _ => {}
            }
        }
        Some(parameters)
    }

    async fn load(&self, call: &Call<'_>, body: &Value) -> Result<Target, LambdaError> {
        call.backend.catch_up().await?;
        let (route, caller) = (&self.route, &call.caller);
        let mut target = Target::default();
        match route.action {
            Action::GetEventSourceMapping
            | Action::UpdateEventSourceMapping
            | Action::DeleteEventSourceMapping => {
                target.arn = Some(MappingArn {
                    region: caller.region.clone(),
                    account: caller.account.clone(),
                    uuid: route.resource.clone(),
                });
            }
            Action::ListTags | Action::TagResource | Action::UntagResource => {
                if !tags::is_taggable_arn(&route.resource) {
                    return Err(violation(&route.resource, "resource", tags::ARN_RULE));
                }
                let arn = MappingArn::parse(&route.resource).ok_or_else(|| {
                    let text = &route.resource;
                    invalid(format_args!(
                        "Unsupported resource type for tagging or invalid arn: {text}"
                    ))
                });
                target.arn = Some(arn?);
            }
            _ => {}
        }
        let name = match route.action {
            Action::CreateEventSourceMapping | Action::UpdateEventSourceMapping => {
                body["FunctionName"].as_str()
            }
            Action::ListEventSourceMappings => route.query.values("FunctionName").next(),
            Action::GetFunction | Action::GetFunctionConfiguration => Some(route.resource.as_str()),
            _ => None,
        };
        target.function = name
            .map(|name| functions::parse_name(name, caller))
            .transpose()?;
        if let Some(arn) = &target.arn {
            target.mapping = call.backend.get(&records::mapping(arn))?;
        }
        Ok(target)
    }

    fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        body: &'a Value,
        target: &'a Target,
    ) -> Result<AccessRequest<'a>, LambdaError> {
        let mapping = target.mapping.as_ref().map(|record| &record.value);
        Ok(self.access(call, body, target, mapping))
    }

    async fn execute(
        &self,
        call: &Call<'_>,
        body: Value,
        target: Authorized<Target>,
    ) -> Result<Option<Value>, LambdaError> {
        let (route, body) = (&self.route, &body);
        let context = &Context {
            operation: self,
            route,
            call,
            body,
            target,
        };
        match route.action {
            Action::CreateEventSourceMapping => mappings::create(context).await.map(Some),
            Action::GetEventSourceMapping => mappings::get(context).map(Some),
            Action::UpdateEventSourceMapping => mappings::update(context).await.map(Some),
            Action::DeleteEventSourceMapping => mappings::delete(context).await.map(Some),
            Action::ListEventSourceMappings => mappings::list(context).map(Some),
            Action::ListTags => tags::list(context).map(Some),
            Action::TagResource | Action::UntagResource => {
                tags::change(context).await.map(|()| None)
            }
            Action::GetFunction | Action::GetFunctionConfiguration => {
                functions::get(context).map(Some)
            }
        }
    }

    fn response_elements(&self, output: &Option<Value>) -> Option<Value> {
        output.clone()
    }

    fn encode(&self, _: &str, result: Result<Option<Value>, LambdaError>) -> Response {
        let (status, body) = match (result, self.route.action) {
            (Err(error), _) => return error.response(),
            (Ok(None), _) => (204, String::new()),
            (
                Ok(Some(body)),
                Action::CreateEventSourceMapping
                | Action::UpdateEventSourceMapping
                | Action::DeleteEventSourceMapping,
            ) => (202, body.to_string()),
            (Ok(Some(body)), _) => (200, body.to_string()),
        };
        rest::success(status, body)
    }
}
