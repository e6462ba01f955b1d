use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use clap::{Args, ValueEnum};
use serde::Serialize;
use squorum_load::{Credentials, Endpoint};
use squorum_tls::client_config;
use squorum_types::duration::parse_duration;

use crate::backend::Peek;
use crate::error::Error;
use crate::tag::{GROUPS_MAX, TAG_BYTES};
use crate::workload::Workload;

/// The access key ID and secret to use when no credentials are configured. A cluster with
/// authentication disabled accepts any key.
const PLACEHOLDER_KEY: &str = "bench";
const CONNECTIONS_MAX: u64 = 4_096;
/// Minimum `--timeline` interval. Shorter intervals would mostly measure sampling noise.
const TIMELINE_INTERVAL_MIN: Duration = Duration::from_millis(10);
const MESSAGES_MAX: u64 = 10_000_000_000;

// Section headings in the help text.
const TARGET: &str = "Target";
const LOAD: &str = "Load";
const FIFO: &str = "FIFO queues";
const TOPICS: &str = "Topics";
const VERIFICATION: &str = "Verification";
const CREDENTIALS: &str = "Credentials";
const OUTPUT: &str = "Output";

/// The type of workload to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    /// Send messages without receiving them
    Send,
    /// Send, receive and delete messages concurrently, while limiting the size of the backlog
    Pipeline,
    /// Receive and delete the messages of earlier runs; without --queue, a temporary queue is
    /// filled first
    Drain,
    /// Run the pipeline workload on a FIFO queue with many message groups, and verify the message
    /// order
    Fifo,
}

// The program that embeds these arguments describes the command, and fills in the skipped fields.
#[derive(Clone, Debug, Args)]
pub struct Arguments {
    /// Workloads to run, in order
    #[arg(value_enum, default_value = "pipeline")]
    pub modes: Vec<Mode>,

    /// The endpoint URLs. Connections are distributed evenly across them, and fail over to the next.
    #[arg(skip)]
    pub endpoints: Vec<String>,

    #[arg(skip)]
    pub ca: Option<PathBuf>,

    /// Queue to use [default: a temporary queue for each run]
    ///
    /// A queue that you give by name is created if it does not exist. You can also give the URL or
    /// ARN of an existing queue, or ACCOUNT/REGION/NAME. The queue must hold no messages other than
    /// those of earlier benchmarks.
    #[arg(long, value_name = "QUEUE")]
    #[arg(help_heading = TARGET)]
    pub queue: Option<String>,

    /// The account in the URL or ARN that `--queue` specified.
    #[arg(skip)]
    pub queue_account: Option<String>,

    #[arg(skip)]
    pub peek: Option<Arc<dyn Peek>>,

    /// Length of the measurement
    #[arg(long, default_value = "10s", value_parser = parse_duration)]
    #[arg(help_heading = LOAD)]
    pub duration: Duration,

    /// Time to run before the measurement starts
    #[arg(long, value_name = "DURATION", default_value = "1s", value_parser = parse_duration)]
    #[arg(help_heading = LOAD)]
    pub warm_up: Duration,

    /// Process this many messages instead of running for --duration
    ///
    /// In drain mode, this is the size of the backlog.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=MESSAGES_MAX))]
    #[arg(help_heading = LOAD)]
    pub messages: Option<u64>,

    /// Send at a fixed rate, in messages per second [default: as fast as possible]
    ///
    /// Sends are scheduled at this rate even if the server cannot keep up. Latency is measured from
    /// each send's scheduled time.
    #[arg(long, value_name = "MESSAGES")]
    #[arg(help_heading = LOAD)]
    pub rate: Option<f64>,

    /// Size of each message body, in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 1_024,
          value_parser = clap::value_parser!(u64).range(TAG_BYTES as u64..=1_048_576))]
    #[arg(help_heading = LOAD)]
    pub size: u64,

    /// Messages per request, from 1 to 10
    ///
    /// Give several sizes, separated by commas, to run the benchmark once for each.
    #[arg(long = "batch", value_name = "MESSAGES", value_delimiter = ',', default_value = "1",
          value_parser = clap::value_parser!(u64).range(1..=10))]
    #[arg(help_heading = LOAD)]
    pub batches: Vec<u64>,

    /// Total number of connections
    ///
    /// In pipeline mode, half of the connections send messages and the other half receive them.
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u64).range(1..=CONNECTIONS_MAX))]
    #[arg(help_heading = LOAD)]
    pub connections: u64,

    /// Number of connections that send, overriding --connections
    #[arg(long, value_name = "CONNECTIONS", value_parser = clap::value_parser!(u64).range(1..=CONNECTIONS_MAX))]
    #[arg(help_heading = LOAD)]
    pub producers: Option<u64>,

    /// Number of connections that receive and delete, overriding --connections
    #[arg(long, value_name = "CONNECTIONS", value_parser = clap::value_parser!(u64).range(1..=CONNECTIONS_MAX))]
    #[arg(help_heading = LOAD)]
    pub consumers: Option<u64>,

    /// Maximum backlog in pipeline mode, counting messages that have been sent but not yet deleted
    #[arg(long = "max-backlog")]
    #[arg(value_name = "MESSAGES", default_value_t = 5_000, value_parser = clap::value_parser!(u64).range(1..=MESSAGES_MAX))]
    #[arg(help_heading = LOAD)]
    pub backlog_max: u64,

    /// Visibility timeout for received messages
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = parse_duration)]
    #[arg(help_heading = LOAD)]
    pub visibility_timeout: Duration,

    /// Use a FIFO queue with this many message groups [default: 1000 in fifo mode]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=GROUPS_MAX))]
    #[arg(help_heading = FIFO)]
    pub groups: Option<u64>,

    /// Create a high-throughput FIFO queue, in which deduplication and throughput limits apply to
    /// each message group separately
    #[arg(long)]
    #[arg(help_heading = FIFO)]
    pub high_throughput: bool,

    /// Publish to a topic with this many subscribed queues (send mode only)
    ///
    /// The report counts each publish as one message.
    #[arg(long, value_name = "QUEUES", conflicts_with_all = ["queue", "groups", "batches"],
          value_parser = clap::value_parser!(u16).range(1..=1_000))]
    #[arg(help_heading = TOPICS)]
    pub fan_out: Option<u16>,

    /// Wrap each message in an SNS envelope with this signature version (1 or 2), instead of using
    /// raw delivery
    #[arg(long = "sns-signature-version")]
    #[arg(value_name = "VERSION", requires = "fan_out", value_parser = clap::value_parser!(u8).range(1..=2))]
    #[arg(help_heading = TOPICS)]
    pub enveloped: Option<u8>,

    /// Send each message directly to every queue instead of publishing it, to provide a baseline
    /// for --fan-out
    #[arg(long, requires = "fan_out", conflicts_with = "enveloped")]
    #[arg(help_heading = TOPICS)]
    pub without_topic: bool,

    /// Stop waiting for missing messages if nothing is received for this long
    ///
    /// The default is the visibility timeout plus 5s, and up to four times as long while receives
    /// fail. When draining a queue of unknown size, the default is 3s.
    #[arg(long = "idle-timeout")]
    #[arg(value_name = "DURATION", value_parser = parse_duration)]
    #[arg(help_heading = VERIFICATION)]
    pub idle: Option<Duration>,

    /// Time to keep receiving after the last message, to detect late duplicates
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = parse_duration)]
    #[arg(help_heading = VERIFICATION)]
    pub linger: Duration,

    /// Exit with 0 even if requests failed, as long as every message is accounted for
    #[arg(long)]
    #[arg(help_heading = VERIFICATION)]
    pub tolerate_errors: bool,

    /// Access key ID [default: from the AWS profile, or "bench"]
    #[arg(long, env = "AWS_ACCESS_KEY_ID", hide_env_values = true)]
    #[arg(help_heading = CREDENTIALS)]
    pub access_key_id: Option<String>,

    /// Secret access key
    #[arg(long, env = "AWS_SECRET_ACCESS_KEY", hide_env_values = true)]
    #[arg(help_heading = CREDENTIALS)]
    pub secret_access_key: Option<String>,

    /// Session token for temporary credentials
    #[arg(long, env = "AWS_SESSION_TOKEN", hide_env_values = true)]
    #[arg(help_heading = CREDENTIALS)]
    pub session_token: Option<String>,

    /// Region for request signatures [default: from AWS_DEFAULT_REGION or the AWS profile, or
    /// us-east-1]
    #[arg(long, env = "AWS_REGION")]
    #[arg(help_heading = CREDENTIALS)]
    pub region: Option<String>,

    /// Send unsigned requests, which is useful for measuring the overhead of signing
    #[arg(long)]
    #[arg(help_heading = CREDENTIALS)]
    pub unsigned: bool,

    /// Same as -o json, which prints one JSON object per run and hides the progress
    #[arg(long)]
    #[arg(help_heading = OUTPUT)]
    pub json: bool,

    /// Also report message counts over time, using intervals of this length (requires -o json)
    #[arg(long, value_name = "INTERVAL", value_parser = parse_duration, conflicts_with = "messages")]
    #[arg(help_heading = OUTPUT)]
    pub timeline: Option<Duration>,

    /// Comma-separated IDs of the server processes, used to report their CPU time per message
    #[arg(
        long,
        env = "SQUORUM_SERVER_PIDS",
        value_name = "PID",
        value_delimiter = ','
    )]
    #[arg(help_heading = OUTPUT)]
    pub server_pids: Vec<u32>,
}

impl Arguments {
    /// Returns one workload for each combination of mode and batch size.
    pub(crate) fn workloads(&self) -> Result<Vec<Workload>, Error> {
        let mut workloads = Vec::new();
        for mode in &self.modes {
            for batch in &self.batches {
                workloads.push(self.workload(*mode, *batch)?);
            }
        }
        Ok(workloads)
    }

    fn workload(&self, mode: Mode, batch: u64) -> Result<Workload, Error> {
        let named_fifo = self.queue.as_ref().map(|name| name.ends_with(".fifo"));
        let groups = match (mode, self.groups) {
            (_, Some(groups)) => groups,
            (Mode::Fifo, None) => 1_000,
            // Any nonzero group count will do here, since it only serves to mark the queue as FIFO.
            // In drain mode, we read each message's group from the message itself.
            (Mode::Drain, None) if named_fifo == Some(true) => 1_000,
            _ => 0,
        };
        if named_fifo.is_some_and(|is_fifo| is_fifo != (groups > 0)) {
            let reason = "the queue name must end with .fifo when --groups or fifo mode is used, \
                 and must not end with .fifo otherwise";
            return Err(Error::Argument(reason.to_owned()));
        }
        if self.high_throughput && groups == 0 {
            let reason = "--high-throughput requires a FIFO queue; use --groups or fifo mode";
            return Err(Error::Argument(reason.to_owned()));
        }
        self.check(mode)?;
        let endpoints = self.parsed_endpoints()?;
        let is_encrypted = endpoints.iter().any(|endpoint| endpoint.is_encrypted);
        let tls = is_encrypted.then(|| client_config(self.ca.as_deref()));
        Ok(Workload {
            mode,
            endpoints,
            tls: tls.transpose()?,
            credentials: self.credentials()?,
            queue: self.queue.clone(),
            queue_account: self.queue_account.clone(),
            peek: self.peek.clone(),
            producers: self.producer_count(mode, groups),
            consumers: self.consumer_count(mode),
            batch,
            size: self.size as usize,
            rate: self.rate,
            duration: self.duration,
            warm_up: self.warm_up,
            messages: self.messages,
            groups,
            high_throughput: self.high_throughput,
            fan_out: self.fan_out.unwrap_or(0),
            signature_version: self.enveloped,
            backlog_max: self.backlog_max,
            visibility_timeout: self.visibility_timeout,
            idle: self.idle,
            linger: self.linger,
            server_pids: self.server_pids.clone(),
            tolerates_errors: self.tolerate_errors,
            shows_progress: !self.json,
            timeline: self.timeline,
        })
    }

    fn check(&self, mode: Mode) -> Result<(), Error> {
        if self.fan_out.is_some() && mode != Mode::Send {
            return Err(Error::Argument(
                "--fan-out can only be used in send mode".to_owned(),
            ));
        }
        if self.rate.is_some_and(|rate| !(0.001..=1e7).contains(&rate)) {
            let reason = "--rate must be between 0.001 and 10000000";
            return Err(Error::Argument(reason.to_owned()));
        }
        if self.timeline.is_some() && (mode == Mode::Drain || !self.json) {
            let reason = "--timeline requires -o json, and cannot be used in drain mode";
            return Err(Error::Argument(reason.to_owned()));
        }
        if self
            .timeline
            .is_some_and(|interval| interval < TIMELINE_INTERVAL_MIN)
        {
            let reason = "--timeline must be at least 10ms";
            return Err(Error::Argument(reason.to_owned()));
        }
        let seconds = self.visibility_timeout.as_secs();
        let is_whole = self.visibility_timeout.subsec_nanos() == 0;
        if !is_whole || !(1..=43_200).contains(&seconds) {
            let reason = "--visibility-timeout must be a whole number of seconds from 1s to 12h";
            return Err(Error::Argument(reason.to_owned()));
        }
        Ok(())
    }

    /// Returns the number of producers to start.
    ///
    /// On a FIFO queue, each message group must have a single producer, or the expected order of
    /// its messages would be ambiguous. This means that there can't be more producers than groups.
    fn producer_count(&self, mode: Mode, groups: u64) -> u64 {
        let producers = match mode {
            Mode::Send | Mode::Drain => self.producers.unwrap_or(self.connections),
            Mode::Pipeline | Mode::Fifo => self.producers.unwrap_or(self.connections.div_ceil(2)),
        };
        if groups > 0 {
            producers.min(groups)
        } else {
            producers
        }
    }

    fn consumer_count(&self, mode: Mode) -> u64 {
        match mode {
            Mode::Send => 0,
            Mode::Drain => self.consumers.unwrap_or(self.connections),
            Mode::Pipeline | Mode::Fifo => self.consumers.unwrap_or((self.connections / 2).max(1)),
        }
    }

    fn parsed_endpoints(&self) -> Result<Vec<Endpoint>, Error> {
        let parsed: Result<Vec<_>, _> = self
            .endpoints
            .iter()
            .map(|url| Endpoint::parse(url.trim()))
            .collect();
        parsed.map_err(Error::Argument)
    }

    fn credentials(&self) -> Result<Option<Credentials>, Error> {
        let is_printable = |text: &str| text.bytes().all(|byte| byte.is_ascii_graphic());
        let access_key_id = self.access_key_id.as_deref().unwrap_or(PLACEHOLDER_KEY);
        let secret = self.secret_access_key.as_deref().unwrap_or(PLACEHOLDER_KEY);
        let region = self.region.as_deref().unwrap_or("us-east-1");
        if !is_printable(access_key_id) || !is_printable(region) {
            let reason = "the access key ID and the region must be printable ASCII";
            return Err(Error::Argument(reason.to_owned()));
        }
        let token = match &self.session_token {
            None => None,
            Some(token) if is_printable(token) => Some(token.clone()),
            Some(_) => {
                let reason = "the session token must be printable ASCII";
                return Err(Error::Argument(reason.to_owned()));
            }
        };
        Ok((!self.unsigned).then(|| Credentials {
            access_key_id: access_key_id.to_owned(),
            secret_access_key: secret.to_owned(),
            session_token: token,
            region: region.to_owned(),
        }))
    }
}

#[cfg(test)]
#[path = "arguments_test.rs"]
mod tests;
