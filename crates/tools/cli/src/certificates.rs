//! `squorum certificates`: an authority of a cluster's own, and certificates for its nodes.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use squorum_tls::{CaError, CertificateAuthority};
use time::OffsetDateTime;

use crate::say::tell;

const AFTER_HELP: &str = "\
Run it once for each node, with one directory for all of them:

  squorum certificates --out tls --name node1 --host node1.internal,10.0.0.1
  squorum serve --tls-certificate tls/node1/node.pem --tls-key tls/node1/node-key.pem …
  export AWS_CA_BUNDLE=tls/ca.pem     # what clients need

Run it again before the certificate ends: nodes take the new files without a restart.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct CertificatesArguments {
    /// Where the authority is, or is made, with a folder for each node; its ca-key.pem belongs on no node
    #[arg(long, value_name = "DIRECTORY")]
    out: PathBuf,

    /// The name of the node, as it has it by --name
    #[arg(long)]
    name: String,

    /// What clients call the node: names and addresses
    #[arg(
        long = "host",
        value_name = "HOST,…",
        value_delimiter = ',',
        required = true
    )]
    hosts: Vec<String>,
}

pub(crate) fn run(arguments: &CertificatesArguments) -> ExitCode {
    tell(make(arguments))
}

fn make(arguments: &CertificatesArguments) -> Result<String, CaError> {
    let now = OffsetDateTime::now_utc();
    let authority = CertificateAuthority::open(&arguments.out, now)?;
    let issued = authority.issue(&arguments.name, &arguments.hosts, now)?;
    let mut text = String::new();
    if authority.is_new {
        text = format!(
            "{}: a new authority, until {}\n",
            arguments.out.join("ca.pem").display(),
            authority.expires_at.date()
        );
    }
    let directory = issued.directory.display();
    Ok(format!(
        "{text}{directory}: node.pem and node-key.pem for {}, until {}",
        arguments.hosts.join(", "),
        issued.expires_at.date()
    ))
}
