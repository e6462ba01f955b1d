//! The subcommands of `squorum function` that call the admin API.

mod list;
mod pause;

pub use self::list::FunctionListArguments;
pub(crate) use self::list::{last_error, oldest_age};
pub use self::pause::FunctionPauseArguments;
