//! An HTTP/1 server with bounded resource use, for the SQS port and the admin port.
//!
//! Slow or malicious clients cannot exhaust the server's resources or block other clients. The
//! modules are layered as follows:
//!
//! ```text
//! server          accepts connections up to a limit and shuts them down gracefully
//!    │
//! proxy_header    reads the PROXY protocol header that a load balancer sends
//!    │
//! stream          detects TLS and performs the handshake
//!    │
//! connection      runs hyper for one connection and calls the handler
//!    │
//! exchange        holds the state that the handler and the stream share
//!    │
//! guarded_stream  enforces timeouts and accounts for buffer memory
//! ```
//!
//! A [`Handler`] produces the responses. It reads request bodies and creates response bodies
//! through the [`Connection`], which limits the memory for both. The connection also determines the
//! [`Origin`] of each request, using information from the proxies that the [`Ingress`] trusts.
//!
//! When connection slots or buffer memory run out, the connections of the caller that holds the
//! most give way. See the `eviction` module.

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
pub use self::exchange::OnSent;
pub use self::ingress::{Ingress, Listener, is_endpoint_name};
pub use self::limits::Limits;
pub use self::metrics::LimitCounts;
pub use self::origin::Origin;
pub use self::request_body::{RequestBody, RequestBodyError};
pub use self::response_body::{ResponseBody, ResponseMemoryExhausted};
pub use self::server::{Server, ServerHandle};
pub use self::sockets::{BindError, listen};
