//! HTTP/1 servers that no client can exhaust or hold up: the SQS port and the admin port.
//!
//! ```text
//! server          accepts connections, as many as there is room for; ends them in good order
//!    │
//! proxy_header    what a load balancer says about a connection before its first request
//!    │
//! stream          TLS or not
//!    │
//! connection      one of them: hyper between a handler and a stream
//!    │
//! exchange        what the handler and the stream tell each other: phases, deadlines, responses that
//!    │            the client has
//! guarded_stream  bytes, and time: gives up on clients that are too slow
//! ```
//!
//! A [`Handler`] answers requests. It reads a request's body and writes a response's through the
//! [`Connection`], which bounds the memory for both. The connection also knows the [`Origin`] of a request, as
//! far as the [`Ingress`] lets others say it.
//!
//! When connection slots or buffer memory run out, the server closes connections that wait for their
//! clients (`eviction`).

mod address_limit;
mod connection;
mod connection_table;
mod eviction;
mod exchange;
mod forwarded;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod guarded_stream;
mod ingress;
mod limits;
mod memory;
mod metrics;
mod origin;
mod proxy_header;
mod request_body;
mod response_body;
mod server;
mod shared;
mod sockets;
mod stream;

pub use self::address_limit::client_network;
pub use self::connection::{Connection, Handler, Peers};
pub use self::exchange::OnTaken;
pub use self::ingress::{Ingress, Listener, is_endpoint_name};
pub use self::limits::Limits;
pub use self::metrics::LimitCounts;
pub use self::origin::Origin;
pub use self::request_body::{RequestBody, RequestBodyError};
pub use self::response_body::{NoRoom, ResponseBody};
pub use self::server::{Server, ServerHandle};
pub use self::sockets::{BindError, listen};
