//! The code that Squorum's commands share for talking to a cluster and to the user.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`aws`] | The client for the SQS, SNS, Lambda, Scheduler, IAM and STS APIs |
//! | [`admin`] | The client for a node's admin API |
//! | [`transport`] | The connection flags, and single HTTP requests |
//! | [`credentials`] | The user's credentials, region and CA bundle |
//! | [`controls`] | Interprets the values of delivery controls |
//! | [`paths`] | Expands `~` in paths |
//! | [`reference`](mod@reference) | Parses the name, URL or ARN of a queue, topic or schedule |
//! | [`output`], [`table`] | Print results and errors |
//!
//! Every tool is recompiled when this crate changes, so it holds only code that several tools use.

pub mod admin;
pub mod aws;
pub mod controls;
pub mod credentials;
mod error;
pub mod output;
pub mod paths;
pub mod reference;
mod runtime;
pub mod table;
pub mod transport;

pub use squorum_aws_client::http_client::Address;

pub use self::error::{CREDENTIALS_HINT, RequestError};
pub use self::runtime::block_on;
