use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use rustix::process::{Signal, set_parent_process_death_signal};
use squorum_peer::Dialer;

use super::peer_proxy::ProxyDialer;

/// The arguments that `squorum chaos-node` takes in addition to those of `squorum serve`.
#[derive(Debug, clap::Args)]
pub struct NodeArguments {
    /// Address of the proxy through which this node reaches its peers
    #[arg(long)]
    peer_proxy: SocketAddr,
    /// Process ID of `squorum chaos`
    #[arg(long)]
    parent: u32,
}

impl NodeArguments {
    /// Arranges for this process to die with its parent, and returns the dialer for the node.
    pub fn attach(&self) -> io::Result<Arc<dyn Dialer>> {
        set_parent_process_death_signal(Some(Signal::KILL))?;
        if std::os::unix::process::parent_id() != self.parent {
            return Err(io::Error::other("the parent process has already exited"));
        }
        Ok(Arc::new(ProxyDialer(self.peer_proxy)))
    }
}
