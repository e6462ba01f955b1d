//! `squorum cluster-secret`: creates the secret that protects the connections between nodes.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use serde_json::json;
use squorum_client::RequestError;
use squorum_client::output::{OutputArguments, print_result};
use squorum_tls::ClusterSecrets;

const AFTER_HELP: &str = "\
Run this command once, and copy the file to every node:

  squorum cluster-secret cluster-secret
  squorum serve --cluster-secret-file cluster-secret ...

To rotate the secret, create a second file. Append its line to the file on every node, then remove the old line on every node, and restart the nodes one at a time.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct ClusterSecretArguments {
    /// File to create. An existing file is checked and never changed
    #[arg(value_name = "FILE")]
    file: PathBuf,

    #[command(flatten)]
    format: OutputArguments,
}

pub(crate) fn run(arguments: &ClusterSecretArguments) -> ExitCode {
    let file = arguments.file.display().to_string();
    let created = ClusterSecrets::create(&arguments.file).map_err(RequestError::other);
    print_result(created.and_then(|is_new| {
        let document = json!({"file": file, "is_new": is_new});
        arguments.format.output.choose(&document, || match is_new {
            true => format!(
                "Wrote a new cluster secret to {file}. Copy the file to every node, and set \
                 --cluster-secret-file."
            ),
            false => format!("{file} already contains a cluster secret, and was not changed."),
        })
    }))
}
