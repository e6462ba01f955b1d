//! Runs the user's application against the temporary cluster.

use std::ffi::OsStr;
use std::path::Path;
use std::sync::Arc;
use std::{env, io};

use rustix::fs::{Access, access};
use tokio::process::Command;

use crate::arguments::Arguments;
use crate::child::{self, Supervised};
use crate::error::Error;
use crate::history;
use crate::local::{ClientProxy, LocalCluster};

/// The prefixes of variables that could lead the application to real credentials or a real endpoint.
const REMOVED_VARIABLES: [&str; 10] = [
    "AWS_ENDPOINT_URL",
    "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
    "AWS_PROFILE",
    "AWS_DEFAULT_PROFILE",
    "AWS_SESSION_TOKEN",
    "AWS_SECURITY_TOKEN",
    "AWS_CREDENTIAL_",
    "AWS_CONTAINER_",
    "AWS_WEB_IDENTITY_",
    "AWS_ROLE_",
];

#[derive(Debug)]
pub(super) struct Application {
    process: Supervised,
    proxy: Arc<ClientProxy>,
}

impl Application {
    /// Reports a mistyped command before the cluster is started.
    pub(super) fn check(program: &OsStr) -> Result<(), Error> {
        let is_executable = |path: &Path| path.is_file() && access(path, Access::EXEC_OK).is_ok();
        let is_found = match program.as_encoded_bytes().contains(&b'/') {
            true => is_executable(Path::new(program)),
            false => env::var_os("PATH").is_none_or(|path| {
                env::split_paths(&path).any(|it| is_executable(&it.join(program)))
            }),
        };
        let reason = || {
            format!(
                "cannot run \"{}\": no executable file has this name",
                program.display()
            )
        };
        is_found
            .then_some(())
            .ok_or_else(|| Error::Argument(reason()))
    }

    pub(super) async fn start(
        arguments: &Arguments,
        cluster: &LocalCluster,
    ) -> io::Result<Application> {
        let (address, proxy) = cluster.start_client_proxy().await?;
        let process = Supervised::spawn("application", |command| {
            set_environment(
                command.args(&arguments.command),
                &format!("http://{address}"),
            );
            command.envs(
                cluster
                    .admin_ports()
                    .next()
                    .map(|(_, admin)| ("SQUORUM_ADMIN", format!("http://{admin}"))),
            );
            if arguments.is_json() {
                command.stdout(io::stderr());
            }
        })?;
        Ok(Application { process, proxy })
    }

    pub(super) fn has_exited(&mut self) -> bool {
        self.process.has_exited()
    }

    /// Stops the application if it is still running.
    pub(super) async fn finish(mut self) -> history::Application {
        let had_exited = self.has_exited();
        let code = self.process.finish().await;
        history::Application {
            exit_code: had_exited.then_some(code),
            connections: self.proxy.connections(),
            lost_responses: self.proxy.lost_responses(),
        }
    }
}

fn set_environment(command: &mut Command, endpoint: &str) {
    let first_of = |names: [&str; 2]| {
        names
            .into_iter()
            .flat_map(env::var)
            .find(|value| !value.is_empty())
    };
    let region =
        first_of(["AWS_REGION", "AWS_DEFAULT_REGION"]).unwrap_or_else(|| "us-east-1".to_owned());
    let no_proxy = match first_of(["no_proxy", "NO_PROXY"]) {
        Some(hosts) if hosts == "*" => hosts,
        Some(hosts) => format!("{hosts},127.0.0.1"),
        None => "127.0.0.1".to_owned(),
    };
    child::remove_variables(command, &REMOVED_VARIABLES);
    command.envs([
        ("AWS_ENDPOINT_URL", endpoint),
        ("AWS_ENDPOINT_URL_SQS", endpoint),
        ("AWS_ENDPOINT_URL_SNS", endpoint),
        ("AWS_ACCESS_KEY_ID", "chaos"),
        ("AWS_SECRET_ACCESS_KEY", "chaos"),
        ("AWS_REGION", &region),
        ("AWS_DEFAULT_REGION", &region),
        ("AWS_CONFIG_FILE", "/dev/null"),
        ("AWS_SHARED_CREDENTIALS_FILE", "/dev/null"),
        ("AWS_EC2_METADATA_DISABLED", "true"),
        ("NO_PROXY", &no_proxy),
        ("no_proxy", &no_proxy),
    ]);
}
