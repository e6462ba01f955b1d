//! `squorum certificates`: creates a private CA and issues certificates for nodes.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use serde_json::{Value, json};
use squorum_client::RequestError;
use squorum_client::output::{OutputArguments, print_result};
use squorum_tls::{CaError, CertificateAuthority};
use squorum_types::Timestamp;
use time::OffsetDateTime;

const AFTER_HELP: &str = "\
Run this command once for each node, using the same --out directory each time:

  squorum certificates --out tls --name node1 --host node1.internal,10.0.0.1
  squorum serve --tls-certificate tls/node1/node.pem --tls-key tls/node1/node-key.pem ...
  export AWS_CA_BUNDLE=tls/ca.pem     # makes clients trust the CA

To renew a certificate, run the command again before it expires. Nodes reload the files without a restart.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct CertificatesArguments {
    /// Directory for the CA and the node certificates
    ///
    /// The CA is created if the directory does not contain one. Each node's files are written to a
    /// subdirectory. Do not copy the CA's private key, ca-key.pem, to any node.
    #[arg(long, value_name = "DIRECTORY")]
    out: PathBuf,

    /// Name of the node, as passed to `squorum serve --name`
    #[arg(long)]
    name: String,

    /// Host names and IP addresses that clients use to reach the node
    #[arg(
        long = "host",
        value_name = "HOST,...",
        value_delimiter = ',',
        required = true
    )]
    hosts: Vec<String>,

    #[command(flatten)]
    format: OutputArguments,
}

pub(crate) fn run(arguments: &CertificatesArguments) -> ExitCode {
    let issued = issue(arguments).map_err(RequestError::other);
    print_result(
        issued.and_then(|(document, text)| arguments.format.output.choose(&document, || text)),
    )
}

fn issue(arguments: &CertificatesArguments) -> Result<(Value, String), CaError> {
    let now = OffsetDateTime::now_utc();
    let ca = CertificateAuthority::open(&arguments.out, now)?;
    let issued = ca.issue(&arguments.name, &arguments.hosts, now)?;
    let mut text = String::new();
    if ca.is_new {
        text = format!(
            "Created the CA {}, valid until {}.\n",
            arguments.out.join("ca.pem").display(),
            ca.expires_at.date()
        );
    }
    let directory = issued.directory.display();
    let document = json!({
        "directory": directory.to_string(),
        "hosts": arguments.hosts,
        "expires_at": Timestamp(issued.expires_at.unix_timestamp().unsigned_abs() * 1000).iso_8601(),
        "is_new_ca": ca.is_new,
    });
    let text = format!(
        "{text}Wrote node.pem and node-key.pem to {directory}. The certificate is valid \
         for {} until {}.",
        arguments.hosts.join(", "),
        issued.expires_at.date()
    );
    Ok((document, text))
}
