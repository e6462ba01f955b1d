//! Types for `/session`, which tells a client whether it must sign in, who it is and what it may do.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The path at which the admin port serves the SQS, SNS and STS APIs.
pub const AWS_PATH: &str = "/aws";

/// The body of the 404 response to the console's paths and to [`AWS_PATH`] on a node that runs with
/// `--console off`.
pub const CONSOLE_DISABLED: &str = "the console is disabled on this node by --console off";

/// The response to `GET /session`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Session {
    /// The cluster's authentication mode, as known to the responding node.
    pub authentication: AuthenticationMode,
    /// The identity that signed the request. Null if the request has no verified signature.
    pub caller: Option<SessionCaller>,
    /// The feature level that the metadata group and all shards use.
    pub feature_level: Option<u32>,
    /// The version of the responding node.
    pub version: String,
    /// The name of the responding node.
    pub node_name: String,
}

/// Determines which requests need credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AuthenticationMode {
    /// No request needs credentials.
    Disabled,
    /// Root access keys exist, but only the POST routes of the admin API need credentials.
    Prepared,
    /// Every request needs credentials.
    Enabled,
}

/// Maximum number of checks in a request.
pub const CHECKS_MAX: usize = 200;

/// The body of `POST /session/permissions`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PermissionChecks {
    /// Up to 200 checks.
    pub checks: Vec<PermissionCheck>,
}

/// An action on a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PermissionCheck {
    /// The ARN of the resource. One that ends with `*` stands for a resource of any name.
    pub resource: String,
    /// The name of the permission, such as `sqs:SendMessage`.
    pub action: String,
}

/// The response to `POST /session/permissions`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Permissions {
    /// The result of each check. It is also true if the decision depends on the parameters of the
    /// request, such as its tags.
    pub allowed: Vec<bool>,
}

/// A verified identity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SessionCaller {
    /// The ARN of the root user, IAM user or role session.
    pub arn: String,
    /// The 12-digit ID of the caller's account.
    pub account: String,
}
