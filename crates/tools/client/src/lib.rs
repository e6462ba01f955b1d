//! The code that Squorum's commands share for talking to a cluster and to the user.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`aws`] | The client for the SQS, SNS, Lambda, Scheduler, IAM and STS APIs |
//! | [`admin`] | The client for a node's admin API |
//! | [`batches`] | Runs the requests of a bulk command concurrently |
//! | [`connection`] | The flags and variables that select a cluster |
//! | [`confirm`], [`dependents`] | Ask before a command destroys something |
//! | [`transport`] | Single HTTP requests |
//! | [`credentials`] | The user's credentials, region and CA bundle |
//! | [`controls`], [`policy`], [`dead_letters`] | Check the settings of a queue |
//! | [`progress`], [`signals`] | Report on long work, and react to Ctrl-C |
//! | [`paths`] | Expands `~` in paths |
//! | [`reference`](mod@reference) | Parses the name, URL or ARN of a queue, topic or schedule |
//! | [`output`], [`table`] | Print results and errors |
//!
//! Every tool is recompiled when this crate changes, so it holds only code that several tools use.

pub mod admin;
pub mod aws;
pub mod batches;
pub mod confirm;
pub mod connection;
pub mod controls;
pub mod credentials;
pub mod dead_letters;
pub mod dependents;
mod error;
pub mod output;
pub mod paths;
pub mod policy;
mod probe;
pub mod progress;
pub mod reference;
mod runtime;
pub mod signals;
pub mod table;
pub mod transport;

pub use squorum_outbound::Address;

pub use self::error::{CREDENTIALS_HINT, RequestError};
pub use self::probe::is_emulator;
pub use self::runtime::{block_on, block_on_request};
