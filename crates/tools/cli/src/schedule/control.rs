//! `squorum schedule run`, `disable`, `enable` and `delete`.

use hyper::Method;
use serde_json::{Value, json};
use squorum_admin_api::schedules::{RoleCheck, ScheduleState, ScheduleSummary};
use squorum_client::RequestError;
use squorum_client::aws::client_token;
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::{Output, complain};
use squorum_client::reference::Kind;
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_schedules::{ScheduleArn, format_utc};
use squorum_types::printable;

use super::{ConfirmedArguments, NameArguments, admin_path, inspect};
use crate::connection::Connection;
use crate::queue::now;
use crate::resource::Resource;

pub(super) const ROLE_ADVICE: &str = "correct the role, or add --role with a role that trusts \
    scheduler.amazonaws.com and may send to the target";

/// Fails if the queue, the topic or the dead-letter queue in a `Target` parameter does not exist, or if
/// the role may not send to it.
pub(super) fn check_target(
    connection: &Connection,
    arn: &ScheduleArn,
    target: &Value,
) -> Result<(), RequestError> {
    let role = percent_encode(target["RoleArn"].as_str().unwrap_or_default());
    let arns = [&target["Arn"], &target["DeadLetterConfig"]["Arn"]];
    for text in arns.into_iter().filter_map(Value::as_str) {
        let resource = Resource::parse(Kind::Queue, text).or(Resource::parse(Kind::Topic, text));
        resource.map_or(Ok(()), |it| it.require(connection))?;
        let path =
            admin_path(arn, "/check") + &format!("&role={role}&target={}", percent_encode(text));
        match connection.admin().map(|it| it.get(&path, TIMEOUT)) {
            Ok(Ok(RoleCheck { denial: None })) => {}
            Ok(Ok(RoleCheck { denial: Some(it) })) => {
                let reason = printable::line(it.trim_end_matches('.'));
                return Err(RequestError::Other(format!(
                    "the role does not work: {reason}; {ROLE_ADVICE}"
                )));
            }
            Ok(Err(error)) if error.is_transient() => return Err(error),
            // A user who may not create the schedule gets that error from the next request.
            Ok(Err(error)) if error.is_denied() => {}
            // The user may reach only the SQS port, or the node may run an older version.
            Err(error) | Ok(Err(error)) => {
                complain(format!("squorum: warning: cannot check the role: {error}"))
            }
        }
    }
    Ok(())
}

pub(super) fn run(
    connection: &Connection,
    name: &NameArguments,
    output: Output,
) -> Result<String, RequestError> {
    let ((arn, schedule), admin) = (
        name.resolve(connection.own_account()?)?,
        connection.admin()?,
    );
    let result = admin.post(&admin_path(&arn, "/run"), &json!({}), TIMEOUT);
    let it: ScheduleSummary = result.map_err(|error| match error {
        RequestError::Rejected { status: 404, .. } => schedule.missing(None),
        error if error.is_transient() => RequestError::Other(format!(
            "{error}; the run may have taken place, which `squorum schedule show {schedule}` reports"
        )),
        error => error,
    })?;
    let result = json!({"arn": it.arn, "ran_at": it.last_run_at_ms.map(format_utc)});
    output.choose(&result, || {
        format!("Ran the schedule {schedule}. Its message has been enqueued.")
    })
}

/// Disables a schedule if there is a `confirm`, and otherwise enables it.
pub(super) fn switch(
    connection: &Connection,
    name: &NameArguments,
    confirm: Option<&ConfirmArguments>,
    output: Output,
) -> Result<String, RequestError> {
    let (arn, schedule) = name.resolve(connection.own_account()?)?;
    let mut definition = request(connection, (&arn, &schedule), Method::GET, &Value::Null)?;
    let state = if let Some(confirm) = confirm {
        confirm.ask(&connection.flags, &schedule.name, || {
            // A one-time schedule keeps its run.
            let found =
                summary(connection, &arn, &schedule).filter(|it| !it.expression.starts_with("at("));
            let due = found
                .and_then(|it| it.next_run_at_ms)
                .filter(|it| *it <= now().0);
            Ok(due.map(|it| {
                format!(
                    "cancel the runs of {schedule} that have been due since {}",
                    format_utc(it)
                )
            }))
        })?;
        "disabled"
    } else {
        check_target(connection, &arn, &definition["Target"])?;
        "enabled"
    };
    // The definition includes `LastModificationDate`, so the update cannot undo a later change.
    definition["State"] = state.to_uppercase().into();
    request(connection, (&arn, &schedule), Method::PUT, &definition)?;
    let result = json!({"arn": arn.to_string(), "state": state});
    output.choose(&result, || format!("The schedule {schedule} is {state}."))
}

pub(super) fn delete(
    connection: &Connection,
    arguments: &ConfirmedArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (arn, schedule) = arguments.name.resolve(connection.own_account()?)?;
    arguments
        .confirm
        .ask(&connection.flags, &schedule.name, || {
            let runs = match summary(connection, &arn, &schedule) {
                Some(it) if it.state == ScheduleState::Completed => return Ok(None),
                Some(it) if it.expression.starts_with("at(") => "its 1 remaining run",
                Some(_) => "all of its future runs",
                None => match request(connection, (&arn, &schedule), Method::GET, &Value::Null) {
                    Err(error) if !error.is_denied() => return Err(error),
                    _ => "any remaining runs",
                },
            };
            Ok(Some(format!("delete the schedule {schedule} and {runs}")))
        })?;
    request(connection, (&arn, &schedule), Method::DELETE, &Value::Null)?;
    let result = json!({"ScheduleArn": arn.to_string()});
    output.choose(&result, || format!("Deleted the schedule {schedule}."))
}

/// Returns `None` if the admin API does not show the schedule to the user.
fn summary(
    connection: &Connection,
    arn: &ScheduleArn,
    schedule: &Resource,
) -> Option<ScheduleSummary> {
    Some(
        inspect::fetch(connection.admin().ok()?, arn, schedule)
            .ok()?
            .summary,
    )
}

/// Calls `GetSchedule`, `UpdateSchedule` or `DeleteSchedule`.
fn request(
    connection: &Connection,
    (arn, schedule): (&ScheduleArn, &Resource),
    method: Method,
    body: &Value,
) -> Result<Value, RequestError> {
    let (name, group, token) = (arn.name(), arn.group.name(), client_token());
    let path = format!("/schedules/{name}?groupName={group}&clientToken={token}");
    let action = if method == Method::GET {
        "GetSchedule"
    } else {
        "UpdateSchedule"
    };
    let result = connection.call(schedule, action, async |client| {
        client.scheduler(method, &path, body).await
    });
    result.map_err(|error| {
        if error.has_code("ResourceNotFoundException") {
            schedule.missing(None)
        } else {
            error
        }
    })
}
