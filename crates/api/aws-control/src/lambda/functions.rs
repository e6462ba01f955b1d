//! Names, describes and authorizes the functions that the node's settings define.

use serde_json::{Value, json};
use squorum_functions::{FunctionArn, PushService};
use squorum_pipeline::{AccessError, AccessRequest, Call, Requirement, Resource};
use squorum_types::{Caller, Region};

use super::LambdaError;
use super::error::violation;
use super::operation::Context;
use super::route::Action;

pub(super) const INVOKE: &str = "lambda:InvokeFunction";
const NAME_RULE: &str = r"satisfy regular expression pattern: (arn:(aws[a-zA-Z-]*)?:lambda:[a-z0-9-]+:)?(\d{12}:)?(function:)?([a-zA-Z0-9-_]+)(:(\$LATEST|[a-zA-Z0-9-_]+))?";

pub(super) fn parse_name(name: &str, caller: &Caller) -> Result<FunctionArn, LambdaError> {
    let arn = FunctionArn::resolve(name, &caller.region, &caller.account);
    arn.ok_or_else(|| violation(name, "functionName", NAME_RULE))
}

pub(super) fn resource(function: &FunctionArn) -> Resource<'_> {
    let (arn, account) = (function.to_string(), function.account.as_str());
    Resource::new("AWS::Lambda::Function", arn, account, &function.region)
}

/// Checks that the caller may invoke a function.
pub fn authorize_invoke(call: &Call<'_>, function: &FunctionArn) -> Result<(), AccessError> {
    call.authorize(INVOKE, &resource(function).into())?;
    check_not_denied(call, INVOKE, function)
}

/// Returns the ARN in `region` of the configured function that `function` leads to, unless the two
/// are the same. Any qualifier leads to the unqualified function, and all regions share the same
/// functions, so a `Deny` on this ARN must apply to those spellings too.
pub(super) fn canonical(
    service: &dyn PushService,
    function: &FunctionArn,
    region: &Region,
) -> Option<FunctionArn> {
    let (name, _) = service.push_settings().function(function)?;
    FunctionArn::resolve(name, region, &function.account).filter(|it| it != function)
}

/// Checks that no policy denies `permission` on the [`canonical`] ARN of a function.
fn check_not_denied(
    call: &Call<'_>,
    permission: &str,
    function: &FunctionArn,
) -> Result<(), AccessError> {
    let Some(function) = canonical(call.backend, function, &call.caller.region) else {
        return Ok(());
    };
    let mut access = AccessRequest::from(resource(&function));
    access.requirement = Requirement::NotDenied;
    call.authorize(permission, &access)
}

/// Implements `GetFunction` and `GetFunctionConfiguration`.
pub(super) fn get(context: &Context<'_>) -> Result<Value, LambdaError> {
    let arn = context
        .target
        .function
        .as_ref()
        .ok_or(AccessError::Internal)?;
    check_not_denied(context.call, &context.permission(), arn)?;
    let found = context.call.backend.push_settings().function(arn);
    let (_, function) =
        found.ok_or_else(|| LambdaError::NotFound(format!("Function not found: {arn}")))?;
    let configuration = json!({
        "FunctionName": arn.name(),
        "FunctionArn": arn.to_string(),
        "Timeout": function.timeout.as_secs(),
        "Version": "$LATEST",
        "State": "Active",
        "LastUpdateStatus": "Successful",
    });
    Ok(match context.route.action {
        Action::GetFunction => json!({
            "Configuration": configuration,
            "Concurrency": {"ReservedConcurrentExecutions": function.concurrency},
        }),
        _ => configuration,
    })
}
