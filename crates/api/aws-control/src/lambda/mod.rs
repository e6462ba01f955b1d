//! The part of the AWS Lambda API that manages event source mappings. It is a REST API with JSON
//! bodies.
//!
//! ```text
//! route        determines the action from the method and the path
//! operation    decodes a request and loads its mapping
//!    │
//! mappings     creates, updates, deletes and lists mappings
//! tags         tags mappings
//! functions    describes the functions that the node's settings define
//!    │
//! authorizer   decides whether a stored mapping may run
//! settings     validates the settings of a mapping
//! render       formats a mapping as JSON
//! error        errors in AWS's format
//! ```

mod authorizer;
mod error;
mod functions;
mod mappings;
mod operation;
mod render;
mod route;
mod settings;
mod tags;

pub use self::authorizer::MappingAuthorizer;
pub use self::error::LambdaError;
pub use self::functions::authorize_invoke;
pub use self::operation::serve;
pub use self::route::{Route, matches};

/// The service name in the credential scope of a SigV4 signature.
pub const SERVICE: &str = "lambda";
