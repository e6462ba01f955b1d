//! Connects to the cluster under test.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use squorum_client::Address;
use squorum_client::connection::ConnectionArguments;
use squorum_client::credentials::{Signer, region};
use squorum_load::{Client, Credentials, Endpoint};
use tokio::time::sleep;

use super::{POLL_INTERVAL, log_tail, status};
use crate::error::Error;
use crate::local::LocalCluster;
use crate::workload::Route;

/// The account of the workload in a temporary cluster. The application uses the default account, so it
/// can list, purge and delete all of its queues without disturbing the workload.
const LOCAL_ACCOUNT: &str = "999999999999";
const START_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(super) struct Target {
    pub(super) endpoints: Vec<Route>,
    pub(super) admins: Vec<Route>,
    pub(super) region: String,
    pub(super) local: Option<LocalCluster>,
}

impl Target {
    /// Loads the user's credentials for an existing cluster. This blocks, so call it outside the runtime.
    pub(super) fn existing(connection: &ConnectionArguments) -> Result<Target, Error> {
        let (endpoints, ca) = (connection.endpoints()?, connection.ca_file());
        let mut admins = connection.admin_flags().to_vec();
        if !connection.has_address_flag() {
            admins.extend(connection.admin().map(|it| it.address().clone()));
        }
        let uses_tls = endpoints.iter().chain(&admins).any(|it| it.is_encrypted);
        let tls = uses_tls
            .then(|| squorum_tls::client_config(ca.as_deref()))
            .transpose();
        let tls = tls.map_err(|error| Error::Setup(error.to_string()))?;
        let signer = Signer::load(&endpoints[0], ca.as_deref())
            .map_err(|error| Error::Setup(error.to_string()))?;
        let mut credentials = placeholder("chaos", region().as_str());
        if let Some(Signer {
            credentials: found, ..
        }) = signer
        {
            credentials.access_key_id = found.access_key_id;
            credentials.secret_access_key = found.secret;
            credentials.session_token = found.token;
        }
        let route = |address: &Address| {
            let endpoint = Endpoint::parse(&address.to_string()).map_err(Error::Argument)?;
            Ok(Route {
                name: endpoint.host.clone(),
                client: Client::new(vec![endpoint], Some(credentials.clone()), tls.clone()),
            })
        };
        Ok(Target {
            endpoints: endpoints.iter().map(route).collect::<Result<_, Error>>()?,
            admins: admins.iter().map(route).collect::<Result<_, Error>>()?,
            region: credentials.region,
            local: None,
        })
    }

    pub(super) async fn temporary(directory: &Path) -> Result<Target, Error> {
        let cluster = LocalCluster::start(directory).await?;
        let (proxy, _) = cluster.start_client_proxy().await?;
        let credentials = placeholder(LOCAL_ACCOUNT, "us-east-1");
        let route = |(name, address): (&str, SocketAddr)| {
            let endpoint = Endpoint::parse(&format!("http://{address}"))
                .expect("an IP address is a valid host");
            Route {
                name: name.to_owned(),
                client: Client::new(vec![endpoint], Some(credentials.clone()), None),
            }
        };
        Ok(Target {
            endpoints: cluster
                .sqs_ports()
                .chain([("proxy", proxy)])
                .map(route)
                .collect(),
            admins: cluster.admin_ports().map(route).collect(),
            region: credentials.region,
            local: Some(cluster),
        })
    }

    /// Waits for a temporary cluster to start, or verifies that an existing one is healthy.
    pub(super) async fn until_healthy(&self) -> Result<(), Error> {
        let started = Instant::now();
        while let Some(problem) = status::first_problem(&self.admins).await {
            let Some(cluster) = self
                .local
                .as_ref()
                .filter(|_| started.elapsed() < START_TIMEOUT)
            else {
                return Err(Error::Setup(problem));
            };
            if let Some(log) = cluster.failed_start() {
                return Err(Error::Setup(format!(
                    "a node exited with this output:\n{}",
                    log_tail(&log, 0)
                )));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}

fn placeholder(access_key_id: &str, region: &str) -> Credentials {
    Credentials {
        access_key_id: access_key_id.to_owned(),
        secret_access_key: "unused".to_owned(),
        session_token: None,
        region: region.to_owned(),
    }
}
