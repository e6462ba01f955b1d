//! `squorum schedule create`.

use std::ffi::OsString;

use clap::{ArgGroup, Args};
use hyper::Method;
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::aws::client_token;
use squorum_client::output::Output;
use squorum_client::reference::{DEFAULT_SCHEDULE_ROLE, Kind, Reference};
use squorum_types::duration::{parse_seconds, seconds_within};

use super::NameArguments;
use super::control::{ROLE_ADVICE, check_target};
use super::timing::{TimingArguments, upcoming};
use crate::connection::Connection;
use crate::input::text_or_stdin;
use crate::queue::now;
use crate::reference::complete;
use crate::resource::Resource;

const EXAMPLES: &str = "\
Examples:
  squorum schedule create nightly --cron '0 3 * * ? *' --time-zone Europe/Berlin --queue jobs --input '{}'
  squorum schedule create heartbeat --rate 5m --topic events --role scheduler
  squorum schedule create reminder-17 --at 2027-01-31T18:00:00Z --queue emails --delete-after-completion
  squorum schedule create timeout-17 --in 2h --queue orders.fifo --message-group-id order-17";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(group(ArgGroup::new("target").required(true).args(["queue", "topic"])))]
pub(super) struct CreateArguments {
    #[command(flatten)]
    name: NameArguments,

    #[command(flatten)]
    timing: TimingArguments,

    /// Name, URL or ARN of the queue that receives the messages
    #[arg(long, value_name = "QUEUE")]
    queue: Option<String>,

    /// Name or ARN of the standard topic that receives the messages
    #[arg(long, value_name = "TOPIC")]
    topic: Option<String>,

    /// Body of each message, file://PATH, or - for standard input [default: {}]
    #[arg(long, value_name = "TEXT")]
    input: Option<OsString>,

    /// Message group in the queue, which a FIFO queue requires
    #[arg(long, value_name = "ID", conflicts_with = "topic")]
    message_group_id: Option<String>,

    /// Name or ARN of the role as which each run is authorized if authentication is enabled
    #[arg(long, value_name = "ROLE", default_value = DEFAULT_SCHEDULE_ROLE)]
    role: String,

    /// Standard queue that receives the runs that fail
    #[arg(long, value_name = "QUEUE")]
    dead_letter_queue: Option<String>,

    /// Maximum number of retries of a run
    #[arg(long, value_name = "COUNT", default_value_t = 185, value_parser = clap::value_parser!(u32).range(..=185))]
    max_retries: u32,

    /// Time for which a run is retried or made up, from 1m to 24h
    #[arg(long, value_name = "DURATION", default_value = "24h", value_parser = seconds_within(60, 86_400))]
    max_age: u32,

    /// Delay each run by up to this many whole minutes, such as 15m
    #[arg(long = "window", value_name = "DURATION", value_parser = window_minutes)]
    window_minutes: Option<u32>,

    /// Description of the schedule
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,

    /// Delete the schedule after its last run
    #[arg(long)]
    delete_after_completion: bool,
}

pub(super) fn run(
    connection: &Connection,
    arguments: &CreateArguments,
    output: Output,
) -> Result<String, RequestError> {
    let timing = &arguments.timing;
    let (expression, timetable) = timing.resolve()?;
    let (arn, schedule) = arguments.name.resolve(connection.own_account()?)?;
    let mut input = json!({
        "GroupName": arn.group.name(),
        "ClientToken": client_token(),
        "ScheduleExpression": expression,
        "ScheduleExpressionTimezone": timing.zone(),
        "StartDate": timing.start_ms.map(|ms| ms / 1_000),
        "EndDate": timing.end_ms.map(|ms| ms / 1_000),
        "Description": arguments.description,
        "ActionAfterCompletion": arguments.delete_after_completion.then_some("DELETE"),
        "FlexibleTimeWindow": match arguments.window_minutes {
            Some(minutes) => json!({"Mode": "FLEXIBLE", "MaximumWindowInMinutes": minutes}),
            None => json!({"Mode": "OFF"}),
        },
        "Target": arguments.target(connection, &schedule)?,
    });
    remove_nulls(&mut input);
    check_target(connection, &arn, &input["Target"])?;
    // The time is computed here, because the schedule may have run and deleted itself by the time
    // that it could be read.
    let first_ms = timetable.first(now().0).map(|it| it.at_ms);
    let path = format!("/schedules/{}", arn.name());
    let created = connection.call(&schedule, "CreateSchedule", async |client| {
        client.scheduler(Method::POST, &path, &input).await
    });
    created.map_err(|error| explain(error, &schedule, arn.group.name()))?;
    let local = first_ms.map(|at_ms| timetable.format_local(at_ms));
    let result = json!({"ScheduleArn": arn.to_string(), "NextRun": local});
    let next = (local.zip(first_ms)).map_or("none".to_owned(), |(local, ms)| upcoming(&local, ms));
    output.choose(&result, || {
        format!("Created the schedule {schedule}.\n  ARN: {arn}\n  Next run: {next}")
    })
}

impl CreateArguments {
    /// Returns the `Target` parameter. Bare names are in the account and region of the schedule.
    fn target(&self, connection: &Connection, schedule: &Resource) -> Result<Value, RequestError> {
        let target = match &self.queue {
            Some(queue) => schedule.neighbor(connection, queue)?,
            None => {
                let topic = Reference::parse(Kind::Topic, self.topic.as_deref().unwrap_or(""));
                let topic = topic.map_err(RequestError::other)?;
                complete(
                    Kind::Topic,
                    topic,
                    schedule.account.clone(),
                    schedule.region.clone(),
                )
            }
        };
        if self.queue.is_some() && target.is_fifo() && self.message_group_id.is_none() {
            return Err(RequestError::Other(format!(
                "{target} is a FIFO queue; add --message-group-id"
            )));
        }
        let dead = self.dead_letter_queue.as_ref();
        let dead = dead
            .map(|it| schedule.neighbor(connection, it))
            .transpose()?;
        let (partition, account) = (schedule.region.partition(), &schedule.account);
        let mut parameter = json!({
            "Arn": target.arn(),
            "RoleArn": if self.role.starts_with("arn:") { self.role.clone() } else { format!("arn:{partition}:iam::{account}:role/{}", self.role) },
            "Input": self.input.as_deref().map(text_or_stdin).transpose()?,
            "SqsParameters": self.message_group_id.as_ref().map(|id| json!({"MessageGroupId": id})),
            "DeadLetterConfig": dead.map(|it| json!({"Arn": it.arn()})),
            "RetryPolicy": {"MaximumRetryAttempts": self.max_retries, "MaximumEventAgeInSeconds": self.max_age},
        });
        remove_nulls(&mut parameter);
        Ok(parameter)
    }
}

fn explain(error: RequestError, schedule: &Resource, group: &str) -> RequestError {
    let next_step = if error.has_code("ResourceNotFoundException") {
        format!(
            "declare it in a resources file, or run `aws scheduler create-schedule-group --name {group}`"
        )
    } else if error.has_code("ConflictException") && error.mentions("already exists") {
        format!("to replace it, first run `squorum schedule delete {schedule}`")
    } else if error.mentions("execution role") {
        ROLE_ADVICE.to_owned()
    } else {
        String::new()
    };
    error.with_next_step(&next_step)
}

fn remove_nulls(object: &mut Value) {
    if let Value::Object(members) = object {
        members.retain(|_, it| !it.is_null());
    }
}

fn window_minutes(text: &str) -> Result<u32, &'static str> {
    let seconds = parse_seconds(text)?;
    match (60..=86_400).contains(&seconds) && seconds.is_multiple_of(60) {
        true => Ok(seconds / 60),
        false => Err("must be a whole number of minutes from 1m to 24h"),
    }
}
