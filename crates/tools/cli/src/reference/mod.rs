//! The ways in which a command line can refer to a queue or a topic.
//!
//! ```text
//! arguments   the positional argument with --account and --region
//!    │
//! resource    a queue or topic whose account and region are known
//! url         the region of a queue URL
//! defaults    the account and region of a name that specifies neither
//! parse       splits a name, URL or ARN into its parts, without I/O
//! ```

mod arguments;
pub(crate) mod defaults;
mod parse;
mod resource;
mod url;

pub(crate) use self::arguments::{QueueNameArguments, ScopeArguments, TopicNameArguments};
pub use self::parse::{Kind, Reference, ReferenceError};
pub(crate) use self::resource::{Resource, display_name};
