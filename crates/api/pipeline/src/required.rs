//! The reasons for which a node serves clients only if its cluster requires authentication.

use std::net::SocketAddr;

use squorum_identities::AccessState;

/// A setting that makes it unsafe to serve clients without authentication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}; {}", self.cause(), self.remedy())]
pub enum AuthenticationRequired {
    RootCredentials,
    UnreadableRootCredentials,
    Listener(SocketAddr),
    TrustedProxies,
}

impl AuthenticationRequired {
    /// Returns `true` if the node must reject clients while its cluster is in this state.
    pub fn is_unmet(self, state: AccessState) -> bool {
        state != AccessState::Closed
    }

    pub fn cause(self) -> String {
        let setting = match self {
            Self::RootCredentials => "has a root credentials file",
            Self::UnreadableRootCredentials => "has a root credentials file that it cannot use",
            Self::Listener(address) => &format!("listens on {address}"),
            Self::TrustedProxies => "has trusted proxies",
        };
        format!("the node {setting}, but its cluster does not require authentication")
    }

    pub fn remedy(self) -> &'static str {
        match self {
            Self::UnreadableRootCredentials => {
                "correct the file and restart the node, or run `squorum secure` on its machine"
            }
            _ => {
                "run `squorum secure` on the node's machine, or give anyone who can reach it full \
                 access with --allow-unauthenticated (SQUORUM_ALLOW_UNAUTHENTICATED=true)"
            }
        }
    }
}
