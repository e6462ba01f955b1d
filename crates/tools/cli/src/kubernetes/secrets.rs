//! `squorum kubernetes create-secrets`: the hook that runs before each installation, upgrade and
//! rollback of the chart.

use clap::Args;
use hyper::Request;
use hyper::body::Bytes;
use hyper::header::HOST;
use rand::Rng;
use squorum_admin_api::session::{AuthenticationMode, Session};
use squorum_client::admin::AdminClient;
use squorum_client::output::say;
use squorum_client::transport::{TlsArguments, exchange};
use squorum_client::{Address, RequestError};
use squorum_identities::{AccessKeyKind, new_access_key_id, new_secret};
use squorum_tls::ClusterSecrets;
use squorum_types::{AccountId, Entropy};

use super::pods::{Pods, REPLICAS_MIN};
use super::upgrade_check::{check, root_secret};
use super::{STATUS_TIMEOUT, api};
use crate::new_profile::section;

#[derive(Debug, Args)]
pub(super) struct SecretsArguments {
    #[command(flatten)]
    pods: Pods,

    /// Secret to create with a new cluster secret, unless it exists
    #[arg(long, value_name = "NAME")]
    cluster_secret: Option<String>,

    /// Secret to create with a new root access key, unless it or the StatefulSet exists
    #[arg(long, value_name = "NAME")]
    root_secret: Option<String>,

    /// Succeed even if the running cluster does not require authentication
    #[arg(long, conflicts_with = "root_secret")]
    allow_unauthenticated: bool,
}

pub(super) fn run(
    admin: &AdminClient,
    tls: &TlsArguments,
    arguments: &SecretsArguments,
) -> Result<(), RequestError> {
    let (pods, generated) = (&arguments.pods, arguments.root_secret.as_deref());
    match (api::stateful_set(&pods.stateful_set)?, generated) {
        // A running cluster would not accept a new key, so it never gets one.
        (Some(existing), _) if !arguments.allow_unauthenticated => {
            let modes = authentication_modes(admin.address().port, tls, pods);
            say(format!(
                "Members that reported their authentication mode: {}.",
                modes.len()
            ));
            let checked = check(&pods.name(0), &modes, root_secret(&existing), generated);
            checked.map_err(RequestError::Other)?;
        }
        (None, Some(name)) => create(name, "credentials", &new_root_credentials())?,
        _ => {}
    }
    if let Some(name) = &arguments.cluster_secret {
        let secret = ClusterSecrets::generate().map_err(RequestError::other)?;
        create(name, "cluster-secret", &secret)?;
    }
    Ok(())
}

fn create(name: &str, key: &str, text: &str) -> Result<(), RequestError> {
    say(match api::create_secret(name, key, text)? {
        true => format!("Created the Secret {name}."),
        false => format!("The Secret {name} already exists."),
    });
    Ok(())
}

/// Returns the mode that each responding member among the first pods reports.
fn authentication_modes(port: u16, tls: &TlsArguments, pods: &Pods) -> Vec<AuthenticationMode> {
    let ask = |ordinal, is_encrypted| {
        let host = format!("{}.{}", pods.name(ordinal), pods.domain);
        let address = Address {
            is_encrypted,
            host,
            port,
        };
        // A node answers this unsigned request only for the host names that it knows.
        let request = Request::get("/session").header(HOST, "localhost");
        let request = request.body(Bytes::new()).ok()?;
        let response = exchange(&address, tls, request, STATUS_TIMEOUT).ok()?;
        let session: Session = serde_json::from_slice(&response.body).ok()?;
        // A node without a feature level has not read the cluster's metadata yet.
        session.feature_level.map(|_| session.authentication)
    };
    // The same upgrade may be about to add TLS.
    let mode = |ordinal| ask(ordinal, false).or_else(|| ask(ordinal, true));
    (0..REPLICAS_MIN).filter_map(mode).collect()
}

fn new_root_credentials() -> String {
    let id = new_access_key_id(AccessKeyKind::LongTerm, &AccountId::default(), &Random);
    section("default", &id, &new_secret(&Random))
}

struct Random;

impl Entropy for Random {
    fn fill(&self, bytes: &mut [u8]) {
        rand::rng().fill_bytes(bytes);
    }
}
