//! The flags and variables that select a cluster, which every command shares.

mod locate;

use std::path::PathBuf;
use std::sync::OnceLock;

use squorum_aws_client::variable;

use self::locate::{Named, Port};
use crate::admin::AdminClient;
use crate::credentials::{ca_bundle, profile_setting};
use crate::reference::Reference;
use crate::transport::{CONNECTION_HEADING, TlsArguments};
use crate::{Address, RequestError, probe};

pub const ADMIN_VARIABLE: &str = "SQUORUM_ADMIN";
/// The first two select the SQS port, in this order.
const ENDPOINT_VARIABLES: [&str; 4] = [
    "AWS_ENDPOINT_URL_SQS",
    "AWS_ENDPOINT_URL",
    "AWS_ENDPOINT_URL_SNS",
    "AWS_ENDPOINT_URL_SCHEDULER",
];

#[derive(Clone, Debug, clap::Args)]
pub struct ConnectionArguments {
    /// URL of a node's admin port [default: SQUORUM_ADMIN, the admin port that belongs to the
    /// endpoint, or http://localhost:9325]
    #[arg(long, global = true, value_name = "URL", value_delimiter = ',')]
    #[arg(value_parser = |url: &str| Port::Admin.parse(url), help_heading = CONNECTION_HEADING)]
    admin: Vec<Address>,

    /// URL of a node's SQS port. `function run`, `bench` and `chaos` use several, separated by commas
    /// [default: AWS_ENDPOINT_URL_SQS, AWS_ENDPOINT_URL, the profile's endpoint_url, the SQS port
    /// that belongs to the admin port, or http://localhost:9324]
    #[arg(
        long,
        global = true,
        alias = "endpoint",
        value_name = "URL",
        value_delimiter = ','
    )]
    #[arg(value_parser = |url: &str| Port::Sqs.parse(url), help_heading = CONNECTION_HEADING)]
    endpoint_url: Vec<Address>,

    /// PEM file of the CA that signed the node's certificate [default: AWS_CA_BUNDLE, the profile's
    /// ca_bundle, or the system's CAs]
    #[arg(long, global = true, env = "SQUORUM_CA", value_name = "FILE", help_heading = CONNECTION_HEADING)]
    ca: Option<PathBuf>,

    /// Data directory of a node on this machine, whose owner token authenticates requests to the
    /// admin port
    #[arg(
        long,
        global = true,
        env = "SQUORUM_DATA_DIR",
        value_name = "DIRECTORY"
    )]
    #[arg(default_value = "./squorum-data", help_heading = CONNECTION_HEADING)]
    data_dir: PathBuf,

    /// AWS profile with the credentials [default: the credentials in the environment, or AWS_PROFILE]
    #[arg(long, global = true, value_name = "NAME", help_heading = CONNECTION_HEADING)]
    profile: Option<String>,

    /// The addresses of each [`Port`], once they have been looked up.
    #[arg(skip)]
    located: [OnceLock<Result<Vec<Address>, String>>; 2],

    #[arg(skip)]
    verified_admin: OnceLock<AdminClient>,
}

impl ConnectionArguments {
    /// Returns the SQS port, which may also belong to AWS or to an emulator.
    pub fn endpoint(&self) -> Result<Address, RequestError> {
        Ok(self.locate(Port::Sqs)?[0].clone())
    }

    /// Returns at least one SQS port.
    pub fn endpoints(&self) -> Result<Vec<Address>, RequestError> {
        self.locate(Port::Sqs).map(<[Address]>::to_vec)
    }

    /// Returns a client for the admin port, after checking that no other web server answers there.
    pub fn admin(&self) -> Result<&AdminClient, RequestError> {
        if let Some(admin) = self.verified_admin.get() {
            return Ok(admin);
        }
        let admin = self.unverified_admin()?;
        probe::verify(admin.address(), &self.tls())?;
        Ok(self.verified_admin.get_or_init(|| admin))
    }

    /// Returns a client for the admin port. The caller must recognize the responses of another server.
    pub fn unverified_admin(&self) -> Result<AdminClient, RequestError> {
        Ok(self.client(self.locate(Port::Admin)?[0].clone()))
    }

    /// Like [`unverified_admin`](Self::unverified_admin), but ignores the endpoint. In the
    /// environment of a node, that may be the address of its KMS.
    pub fn own_admin(&self) -> Result<AdminClient, RequestError> {
        let named = self.flag(Port::Admin).map(Ok);
        let named = named.or_else(|| from_variable(Port::Admin)).transpose();
        let address = named.map_err(RequestError::Other)?;
        let address = address.map_or(Port::Admin.default_address(), |it| it.addresses[0].clone());
        Ok(self.client(address))
    }

    /// Returns the admin ports that the flag lists, without consulting the variables.
    pub fn admin_flags(&self) -> &[Address] {
        &self.admin
    }

    /// Returns the SQS ports that the flag lists, without consulting the variables.
    pub fn endpoint_flags(&self) -> &[Address] {
        &self.endpoint_url
    }

    pub fn has_address_flag(&self) -> bool {
        !self.admin.is_empty() || !self.endpoint_url.is_empty()
    }

    /// Returns the CA file to use, or `None` to use the system's CAs.
    pub fn ca_file(&self) -> Option<PathBuf> {
        let file = self.ca.clone().or_else(ca_bundle);
        file.filter(|file| !file.as_os_str().is_empty())
    }

    pub fn profile(&self) -> Option<&str> {
        self.profile.as_deref()
    }

    /// Fails if `reference` is the URL of a queue in another cluster.
    pub fn check_reference(&self, reference: &Reference) -> Result<(), RequestError> {
        let Some(origin) = &reference.origin else {
            return Ok(());
        };
        let check = |node: &Address| probe::check_origin(origin, node, &self.tls());
        let Ok([first, others @ ..]) = self.locate(Port::Sqs) else {
            return check(&self.address()?);
        };
        // The first of several nodes may be down.
        check(first).or_else(|error| others.iter().find_map(|it| check(it).ok()).ok_or(error))
    }

    /// Returns words such as "the cluster 3f9a1c07b2d4 at http://localhost:9325".
    pub fn cluster_name(&self) -> String {
        match self.address() {
            Ok(address) => probe::describe(&address, &self.tls()),
            Err(_) => "the cluster".to_owned(),
        }
    }

    /// Returns the address that the command has used, or else any address of the cluster.
    fn address(&self) -> Result<Address, RequestError> {
        let used = self.verified_admin.get().map(|it| Ok(it.address().clone()));
        let admin = || Ok(self.locate(Port::Admin)?[0].clone());
        used.unwrap_or_else(|| self.endpoint().or_else(|_| admin()))
    }

    fn locate(&self, port: Port) -> Result<&[Address], RequestError> {
        let located = self.located[port as usize].get_or_init(|| {
            let variable = from_variable(port);
            let [own, other] = [port, port.other()].map(|it| self.flag(it));
            let (own, other, rest) = if own.is_some() || other.is_some() {
                (own, other, Vec::new())
            } else if let Some(own) = variable.clone() {
                (
                    Some(own?),
                    from_variable(port.other()).and_then(Result::ok),
                    other_variables(),
                )
            } else {
                (
                    None,
                    from_variable(port.other()).transpose()?,
                    other_variables(),
                )
            };
            let identify = |it: &Address| probe::identify(it, &self.tls());
            let all = own.iter().chain(&other).cloned().chain(rest);
            locate::check_one_cluster(&Vec::from_iter(all), identify)?;
            locate::locate(port, own, other, variable.and_then(Result::ok), identify)
        });
        located.as_deref().map_err(RequestError::other)
    }

    fn flag(&self, port: Port) -> Option<Named> {
        let addresses = match port {
            Port::Sqs => self.endpoint_url.clone(),
            Port::Admin => self.admin.clone(),
        };
        if port == Port::Sqs && self.profile.is_some() && !self.has_address_flag() {
            return named(
                port,
                "the profile's endpoint_url",
                &profile_setting("endpoint_url")?,
            )
            .ok();
        }
        let source = port.flag();
        (!addresses.is_empty()).then_some(Named { source, addresses })
    }

    fn client(&self, address: Address) -> AdminClient {
        AdminClient::new(address, self.tls(), self.data_dir.clone())
    }

    pub fn tls(&self) -> TlsArguments {
        TlsArguments { ca: self.ca_file() }
    }
}

fn from_variable(port: Port) -> Option<Result<Named, String>> {
    let names = match port {
        Port::Admin => &[ADMIN_VARIABLE][..],
        Port::Sqs => &ENDPOINT_VARIABLES[..2],
    };
    let profile = || {
        Some((
            "the profile's endpoint_url",
            profile_setting("endpoint_url")?,
        ))
    };
    let found = names.iter().find_map(|name| Some((*name, variable(name)?)));
    let (source, urls) = found.or_else(|| (port == Port::Sqs).then(profile)?)?;
    Some(named(port, source, &urls))
}

/// Returns the endpoints that an SDK in the same shell would use for other services.
fn other_variables() -> Vec<Named> {
    let set = ENDPOINT_VARIABLES
        .iter()
        .filter_map(|name| Some((*name, variable(name)?)));
    let all = set.filter_map(|(name, urls)| named(Port::Sqs, name, &urls).ok());
    let own = from_variable(Port::Sqs)
        .and_then(Result::ok)
        .map(|it| it.addresses);
    all.filter(|it| Some(&it.addresses) != own.as_ref())
        .collect()
}

fn named(port: Port, source: &'static str, urls: &str) -> Result<Named, String> {
    let addresses: Result<_, _> = urls.split(',').map(|url| port.parse(url)).collect();
    let named = addresses.map(|addresses| Named { source, addresses });
    named.map_err(|rule| format!("{source} {rule}, but it is {urls:?}"))
}
