//! The Security Token Service (STS) API, which issues temporary credentials.

mod assume_role;
mod generated;
mod operation;
mod session;
mod session_tags;
mod session_token;
mod web_identity;

use squorum_aws_protocol::query::Namespace;

pub use self::generated::Action;
pub use self::operation::serve;

/// The service name in the credential scope of a SigV4 signature.
pub const SERVICE: &str = "sts";
pub const NAMESPACE: Namespace = Namespace("https://sts.amazonaws.com/doc/2011-06-15/");
pub const VERSION: &str = "2011-06-15";
