//! The command line of `squorum function run`.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{ArgGroup, Args, value_parser};
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::OutputArguments;
use squorum_client::reference::{Kind, Reference};
use squorum_functions::{EventFilter, FunctionArn};
use squorum_push::item_failures::Reading;
use squorum_types::duration::seconds_within;
use squorum_types::limits::BATCH_ENTRIES_MAX;

use crate::Error;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("source").required(true))]
pub struct Arguments {
    /// Name, URL or ARN of the queue to receive from, or ACCOUNT/REGION/NAME
    #[arg(long, group = "source", value_name = "QUEUE", value_parser = |text: &str| Reference::parse(Kind::Queue, text))]
    queue: Option<Reference>,

    /// Name or ARN of the topic to subscribe to while the command runs, or ACCOUNT/REGION/NAME
    #[arg(long, group = "source", value_name = "TOPIC", value_parser = |text: &str| Reference::parse(Kind::Topic, text))]
    #[arg(conflicts_with_all = ["batch_size", "batching_window", "filter", "report_batch_item_failures"])]
    pub(crate) topic: Option<Reference>,

    /// Restart the runtime between invocations when this file or directory changes. Can be repeated
    #[arg(long, value_name = "PATH")]
    pub(crate) watch: Vec<PathBuf>,

    /// Run one process that can read from the terminal and has no timeout, for use with a debugger
    #[arg(long, conflicts_with_all = ["concurrency", "timeout"])]
    pub(crate) debug: bool,

    /// Number of runtime processes, each of which handles one batch at a time
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = value_parser!(u32).range(1..=1_000))]
    pub(crate) concurrency: u32,

    /// Time after which an invocation fails and its process is killed
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = seconds_within(1, 900))]
    pub(crate) timeout: u32,

    /// Maximum number of messages in an event. More than 10 requires --batching-window
    #[arg(long, value_name = "COUNT", default_value_t = 10, value_parser = value_parser!(u16).range(1..=10_000))]
    pub(crate) batch_size: u16,

    /// Time to wait for more messages after the first one of a batch
    #[arg(long, value_name = "SECONDS", default_value_t = 0, value_parser = seconds_within(0, 300))]
    pub(crate) batching_window: u32,

    /// Lambda filter pattern. Can be repeated. Messages that match no pattern stay in the queue
    #[arg(long, value_name = "JSON")]
    filter: Vec<String>,

    /// SNS filter policy that selects the topic's messages
    #[arg(long, value_name = "JSON", conflicts_with = "queue")]
    pub(crate) filter_policy: Option<String>,

    /// Part of a message to which the filter policy applies [default: MessageAttributes]
    #[arg(long, value_name = "SCOPE", requires = "filter_policy", value_parser = ["MessageAttributes", "MessageBody"])]
    pub(crate) filter_policy_scope: Option<String>,

    /// Fail the batch if the result is not JSON, as Lambda's ReportBatchItemFailures does. The
    /// messages that a handler lists in batchItemFailures are retried with or without this flag
    #[arg(long)]
    report_batch_item_failures: bool,

    /// Function name that the handler sees [default: the name of the queue or topic]
    #[arg(long, value_name = "NAME", value_parser = function_name)]
    pub(crate) function_name: Option<String>,

    #[command(flatten)]
    pub(crate) format: OutputArguments,

    #[command(flatten)]
    pub(crate) connection: ConnectionArguments,

    /// Command that starts the Lambda runtime, such as `python -m awslambdaric app.handler`
    #[arg(last = true, required = true, value_name = "COMMAND")]
    pub(crate) command: Vec<OsString>,
}

impl Arguments {
    /// Returns the queue or the topic.
    pub(crate) fn source(&self) -> &Reference {
        let source = self.queue.as_ref().or(self.topic.as_ref());
        source.expect("clap requires one of the two")
    }

    /// Applies Lambda's rules for combining the settings of a mapping, and returns the filter.
    pub(crate) fn check(&self) -> Result<EventFilter, Error> {
        if let Some(key) = squorum_push::unknown_filter_key(&self.filter) {
            return Err(Error::Usage(format!(
                "--filter tests the key {key:?}, which no record has; to test a member of the \
                 message, nest it under \"body\""
            )));
        }
        let is_large = usize::from(self.batch_size) > BATCH_ENTRIES_MAX;
        let has_window = self.batching_window > 0;
        let is_fifo = self.source().name.ends_with(".fifo");
        let problem = if is_fifo && self.topic.is_some() {
            "a FIFO topic cannot invoke a function; subscribe a FIFO queue to it, and use --queue"
        } else if is_fifo && (is_large || has_window) {
            "a FIFO queue allows a --batch-size of at most 10 and no --batching-window"
        } else if is_large && !has_window {
            "a --batch-size above 10 requires a --batching-window of at least 1 second"
        } else {
            match EventFilter::parse(&self.filter) {
                Ok(filter) if filter.has_total_exclusion() => {
                    "--filter has an anything-but rule that excludes every string, so no \
                     message would match"
                }
                Ok(filter) => return Ok(filter),
                Err(_) => {
                    r#"--filter must be a filter pattern such as {"body":{"kind":["order"]}}"#
                }
            }
        };
        Err(Error::Usage(problem.to_owned()))
    }

    pub(crate) fn item_failures(&self) -> Reading {
        if self.report_batch_item_failures {
            Reading::Always
        } else {
            Reading::IfMentioned
        }
    }
}

fn function_name(text: &str) -> Result<String, &'static str> {
    match FunctionArn::is_valid_name(text) && !text.contains(':') {
        true => Ok(text.to_owned()),
        false => Err("must be 1 to 64 letters, digits, hyphens or underscores"),
    }
}
