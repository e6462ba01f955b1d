//! The arguments that identify a queue or a topic.

mod url;

use std::fmt::Display;

use clap::Args;
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::complain;
use squorum_client::reference::{Kind, Reference};
use squorum_types::{AccountId, Region};

use crate::connection::Connection;
use crate::resource::{Resource, defaults};

#[derive(Debug, Args)]
pub(crate) struct QueueNameArguments {
    /// Name, URL or ARN of the queue, or ACCOUNT/REGION/NAME
    queue: String,

    #[command(flatten)]
    scope: ScopeArguments,
}

impl QueueNameArguments {
    /// Returns the arguments for a queue that a flag names.
    pub(crate) fn named(queue: &str) -> QueueNameArguments {
        QueueNameArguments {
            queue: queue.to_owned(),
            scope: ScopeArguments::default(),
        }
    }

    pub(crate) fn resolve(&self, connection: &Connection) -> Result<Resource, RequestError> {
        let reference = self.scope.parse(Kind::Queue, &self.queue)?;
        connection.check_reference(&reference)?;
        let lacks_region = url::lacks_region(&reference);
        let account = connection.own_account()?;
        let queue = complete(Kind::Queue, reference, account, defaults::region());
        match lacks_region {
            true => url::locate(connection, queue),
            false => Ok(queue),
        }
    }

    /// See [`ScopeArguments::inspect`].
    pub(crate) fn inspect<T>(
        &self,
        admin: &AdminClient,
        read: impl Fn(&Resource) -> Result<T, RequestError>,
    ) -> Result<T, RequestError> {
        let result = self.scope.inspect(admin, Kind::Queue, &self.queue, read)?;
        result.map_err(|queue| queue.missing(Some(admin)))
    }
}

#[derive(Debug, Args)]
pub(crate) struct TopicNameArguments {
    /// Name or ARN of the topic, or ACCOUNT/REGION/NAME
    topic: String,

    #[command(flatten)]
    scope: ScopeArguments,
}

impl TopicNameArguments {
    pub(crate) fn resolve(&self, connection: &Connection) -> Result<Resource, RequestError> {
        let reference = self.scope.parse(Kind::Topic, &self.topic)?;
        Ok(complete(
            Kind::Topic,
            reference,
            connection.own_account()?,
            defaults::region(),
        ))
    }

    /// See [`ScopeArguments::inspect`].
    pub(crate) fn inspect<T>(
        &self,
        admin: &AdminClient,
        read: impl Fn(&Resource) -> Result<T, RequestError>,
    ) -> Result<T, RequestError> {
        let result = self.scope.inspect(admin, Kind::Topic, &self.topic, read)?;
        result.map_err(|topic| topic.missing(Some(admin)))
    }
}

/// The flags that supply the parts that a name leaves out.
#[derive(Debug, Default, Args)]
pub(crate) struct ScopeArguments {
    /// Account that owns the resource [default: the account of your access key, or 000000000000]
    #[arg(long, value_name = "ID")]
    pub(crate) account: Option<String>,

    /// Region of the resource [default: AWS_REGION, AWS_DEFAULT_REGION, the profile's region, or
    /// us-east-1]
    #[arg(long, value_name = "NAME")]
    pub(crate) region: Option<String>,
}

impl ScopeArguments {
    /// Parses `text`, and adds the account and region from the flags.
    pub(crate) fn parse(&self, kind: Kind, text: &str) -> Result<Reference, RequestError> {
        self.add_to(Reference::parse(kind, text).map_err(RequestError::other)?)
    }

    /// Adds the account and region from the flags.
    pub(crate) fn add_to(&self, mut reference: Reference) -> Result<Reference, RequestError> {
        if let Some(flag) = &self.account {
            let account = AccountId::parse(flag).ok_or("must consist of 12 digits");
            merge(&mut reference.account, account, "account", flag)?;
        }
        if let Some(flag) = &self.region {
            let region = Region::parse(flag).ok_or("must be a name such as us-east-1");
            merge(&mut reference.region, region, "region", flag)?;
        }
        Ok(reference)
    }

    /// Runs a request that changes nothing. The inner error is the resource that does not exist.
    ///
    /// If the user's account and region have no such resource, this tries the default account and
    /// region, because nodes use a bare name for the resources there.
    pub(crate) fn inspect<T>(
        &self,
        admin: &AdminClient,
        kind: Kind,
        text: &str,
        read: impl Fn(&Resource) -> Result<T, RequestError>,
    ) -> Result<Result<T, Resource>, RequestError> {
        let (reference, account) = (self.parse(kind, text)?, defaults::account(admin)?);
        admin.check_reference(&reference)?;
        let mut resource = complete(kind, reference.clone(), account, defaults::region());
        if url::lacks_region(&reference) {
            resource = url::locate_for_reading(admin, resource);
        }
        match read(&resource) {
            Err(RequestError::Rejected { status: 404, .. }) => {}
            result => return result.map(Ok),
        }
        let fallback = complete(kind, reference, AccountId::default(), Region::default());
        let found = (fallback != resource).then(|| read(&fallback).ok());
        let found = found.flatten().inspect(|_| {
            complain(format!(
                "Showing {fallback}, because there is no such {kind} in account {} and region {}.",
                resource.account, resource.region
            ));
        });
        Ok(found.ok_or(resource))
    }
}

impl Resource {
    /// Returns the queue that `text` names. By default, it is in this resource's account and region.
    pub(crate) fn neighbor(
        &self,
        connection: &Connection,
        text: &str,
    ) -> Result<Resource, RequestError> {
        let reference = Reference::parse(Kind::Queue, text).map_err(RequestError::other)?;
        connection.check_reference(&reference)?;
        let lacks_region = url::lacks_region(&reference);
        let queue = Resource {
            kind: Kind::Queue,
            account: reference.account.unwrap_or_else(|| self.account.clone()),
            region: reference.region.unwrap_or_else(|| self.region.clone()),
            name: reference.name,
        };
        match lacks_region {
            true => url::locate(connection, queue),
            false => Ok(queue),
        }
    }
}

/// Fills in the parts that a reference leaves out.
pub(crate) fn complete(
    kind: Kind,
    reference: Reference,
    account: AccountId,
    region: Region,
) -> Resource {
    Resource {
        kind,
        account: reference.account.unwrap_or(account),
        region: reference.region.unwrap_or(region),
        name: reference.name,
    }
}

/// Sets a part of a reference from a flag, unless the two contradict each other.
fn merge<T: PartialEq + Display>(
    part: &mut Option<T>,
    parsed: Result<T, &str>,
    name: &str,
    flag: &str,
) -> Result<(), RequestError> {
    let problem = match (parsed, part.as_ref()) {
        (Err(rule), _) => format!("--{name} {rule}, but it is {flag:?}"),
        (Ok(value), Some(named)) if value != *named => format!(
            "--{name} is {value}, but the name specifies the {name} {named}; remove --{name}"
        ),
        (Ok(value), _) => {
            *part = Some(value);
            return Ok(());
        }
    };
    Err(RequestError::Other(problem))
}
