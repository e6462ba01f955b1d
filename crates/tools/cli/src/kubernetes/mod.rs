//! `squorum kubernetes`: the commands that the Helm chart runs in its pods, whose image has no shell.
//!
//! ADR 27 explains how they work together.

mod api;
mod listeners;
mod membership;
mod pods;
mod resize;
mod secrets;
mod serve;
mod startup;
mod stop;
mod upgrade_check;
mod volume;

use std::ffi::OsString;
use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::print_result;

pub use self::volume::record_removal;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum time to wait for a node's status. It is short because every caller retries.
const STATUS_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Args)]
pub struct KubernetesArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(subcommand)]
    command: KubernetesCommand,
}

#[derive(Debug, Subcommand)]
enum KubernetesCommand {
    /// Run a node in a pod of a StatefulSet, and add it to the cluster if it is new
    ///
    /// The node takes its settings from the environment variables of `squorum serve`.
    Serve(serve::ServeArguments),
    /// Check whether this pod's node has caught up since it started
    Started(startup::PodState),
    /// Wait until this pod's node can stop without costing a Raft group its majority
    PrepareStop(stop::StopArguments),
    /// Check that the chart's values suit the running cluster, and create the missing Secrets
    CreateSecrets(secrets::SecretsArguments),
    /// Drain the members whose pods will be deleted when the StatefulSet is resized
    Resize(resize::ResizeArguments),
}

impl KubernetesArguments {
    /// Runs the command. Returns either its exit code, or the `squorum serve` command line that this
    /// process must continue with.
    pub fn run(self) -> ControlFlow<ExitCode, Vec<OsString>> {
        squorum_client::transport::ignore_proxies();
        // A pod's AWS credentials are meant for its KMS. The local node accepts the owner token.
        let admin = match self.connection.own_admin() {
            Ok(admin) => admin.for_host(admin.address().host.clone(), None),
            Err(error) => return ControlFlow::Break(print_result(Err(error))),
        };
        let result = match self.command {
            KubernetesCommand::Serve(arguments) => match serve::prepare(admin, arguments) {
                Ok(words) => return ControlFlow::Continue(words),
                Err(error) => Err(error),
            },
            KubernetesCommand::Started(state) => state.check_started(),
            KubernetesCommand::PrepareStop(arguments) => stop::run(&admin, &arguments),
            KubernetesCommand::CreateSecrets(arguments) => {
                secrets::run(&admin, &self.connection.tls(), &arguments)
            }
            KubernetesCommand::Resize(arguments) => resize::run(&admin, &arguments),
        };
        ControlFlow::Break(print_result(result.map(|()| String::new())))
    }
}
