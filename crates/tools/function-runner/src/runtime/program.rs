//! The command that starts a runtime, and the environment that Lambda would give it.

use std::env;
use std::ffi::OsString;
use std::net::SocketAddr;
use std::process::Stdio;
use std::time::Duration;

use squorum_client::Address;
use squorum_types::{QueueArn, Region};
use tokio::process::Command;

use crate::Arguments;

const NAME_LENGTH_MAX: usize = 64;
/// The memory size that handlers see, as in AWS's emulator. It is not enforced.
const MEMORY_MEGABYTES: &str = "3008";
/// The timeout with `--debug`. SQS hides a message for at most this long.
const DEBUG_TIMEOUT: Duration = Duration::from_secs(12 * 60 * 60);

pub(crate) struct Program {
    words: Vec<OsString>,
    region: Region,
    /// The variables that make the handler's AWS SDK use the same cluster as this command.
    connection: Vec<(&'static str, OsString)>,
    pub(crate) name: String,
    pub(super) arn: String,
    pub(super) timeout: Duration,
    /// Whether the process shares our terminal.
    pub(super) is_debugged: bool,
    /// Whether an edit of the source restarts the process.
    pub(super) is_watched: bool,
}

impl Program {
    pub(crate) fn new(arguments: &Arguments, queue: &QueueArn, endpoint: &Address) -> Program {
        let name = arguments.function_name.clone().unwrap_or_else(|| {
            let name = arguments.source().name.trim_end_matches(".fifo");
            name.chars().take(NAME_LENGTH_MAX).collect()
        });
        let QueueArn {
            region, account, ..
        } = queue;
        let mut connection = vec![("AWS_ENDPOINT_URL_SQS", endpoint.to_string().into())];
        // At AWS, each service has a host of its own. `AWS_ENDPOINT_URL` is not set, because it
        // would also redirect the services that Squorum does not provide, such as S3.
        if squorum_client::aws::aws_region(endpoint).is_none() {
            let names = ["AWS_ENDPOINT_URL_SNS", "AWS_ENDPOINT_URL_SCHEDULER"];
            let unset = names.into_iter().filter(|name| is_unset(name));
            connection.extend(unset.map(|name| (name, endpoint.to_string().into())));
        }
        let (ca, profile) = (
            arguments.connection.ca_file(),
            arguments.connection.profile(),
        );
        connection.extend(ca.map(|it| ("AWS_CA_BUNDLE", it.into())));
        connection.extend(profile.map(|it| ("AWS_PROFILE", it.into())));
        Program {
            connection,
            words: arguments.command.clone(),
            region: region.clone(),
            arn: format!(
                "arn:{}:lambda:{region}:{account}:function:{name}",
                region.partition()
            ),
            name,
            timeout: match arguments.debug {
                true => DEBUG_TIMEOUT,
                false => Duration::from_secs(arguments.timeout.into()),
            },
            is_debugged: arguments.debug,
            is_watched: !arguments.watch.is_empty(),
        }
    }

    pub(super) fn executable(&self) -> String {
        self.words[0].to_string_lossy().into_owned()
    }

    /// Returns `true` if the process writes to our terminal directly. A debugger needs that for line
    /// editing.
    pub(super) fn owns_output(&self) -> bool {
        self.is_debugged && squorum_client::output::is_terminal()
    }

    /// Returns a command that starts the runtime. It gets its own process group unless it is being
    /// debugged, because only the foreground group can read from the terminal.
    pub(super) fn command(&self, api: SocketAddr) -> Command {
        let mut command = Command::new(&self.words[0]);
        if !self.is_debugged {
            command.stdin(Stdio::null()).process_group(0);
        }
        if !self.owns_output() {
            command.stdout(Stdio::piped());
        }
        if self
            .connection
            .iter()
            .any(|(name, _)| *name == "AWS_PROFILE")
        {
            // The SDKs prefer a key in the environment to the profile.
            command
                .env_remove("AWS_ACCESS_KEY_ID")
                .env_remove("AWS_SECRET_ACCESS_KEY");
        }
        if self.is_watched {
            // Python's cache misses an edit that keeps the size and falls into the same second.
            command.env("PYTHONDONTWRITEBYTECODE", "1");
        }
        command
            .args(&self.words[1..])
            .envs(self.connection.iter().cloned())
            .env("AWS_LAMBDA_RUNTIME_API", api.to_string())
            .env("AWS_LAMBDA_FUNCTION_NAME", &self.name)
            // This variable would make the runtime ask for several events at once.
            .env_remove("AWS_LAMBDA_MAX_CONCURRENCY");
        let stream = format!("[$LATEST]{:032x}", rand::random::<u128>());
        let defaults: [(&str, OsString); 9] = [
            ("PYTHONUNBUFFERED", "1".into()),
            ("AWS_LAMBDA_FUNCTION_VERSION", "$LATEST".into()),
            ("AWS_LAMBDA_FUNCTION_MEMORY_SIZE", MEMORY_MEGABYTES.into()),
            ("AWS_LAMBDA_INITIALIZATION_TYPE", "on-demand".into()),
            (
                "AWS_LAMBDA_LOG_GROUP_NAME",
                format!("/aws/lambda/{}", self.name).into(),
            ),
            ("AWS_LAMBDA_LOG_STREAM_NAME", stream.into()),
            ("AWS_REGION", self.region.as_str().into()),
            ("AWS_DEFAULT_REGION", self.region.as_str().into()),
            (
                "LAMBDA_TASK_ROOT",
                env::current_dir().unwrap_or_default().into(),
            ),
        ];
        command.envs(defaults.into_iter().filter(|(name, _)| is_unset(name)));
        command
    }
}

fn is_unset(name: &str) -> bool {
    env::var_os(name).is_none_or(|value| value.is_empty())
}
