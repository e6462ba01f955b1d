//! Queues, topics, subscriptions, event source mappings, schedules, users and roles as data.
//!
//! [`export`] reads the definitions at an endpoint into [`Resources`], and [`apply`] makes an
//! endpoint match them. Both use only the public SQS, SNS, Lambda, Scheduler and IAM APIs, so the
//! endpoint can be Squorum, Amazon SQS or an emulator.
//!
//! ```text
//! commands, file   the command line, and the resources file
//!    │
//! export, apply    read an endpoint into the model, and carry out a plan
//!    │
//! plan, policy     compare the model with an endpoint, without I/O
//!    │
//! remote           converts between the model and the requests of the APIs
//! ```

mod apply;
mod commands;
mod export;
pub mod file;
pub mod model;
mod plan;
mod policy;
mod remote;
mod scope;

pub use self::apply::{ApplyError, ApplyOptions, Report, Target, apply};
pub use self::commands::Command;
pub use self::export::{Export, ExportOptions, export};
pub use self::model::{Kind, Resources, Settings, Topic};
pub use self::plan::{Action, Change, Difference, Pairing};
pub use self::remote::{RequestFailed, queue_urls};
pub use self::scope::Scope;
