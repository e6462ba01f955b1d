use std::fmt;
use std::str::FromStr;

use http::{HeaderMap, HeaderName, HeaderValue};
use squorum_types::NodeId;

use crate::incarnation::Incarnation;

/// The version of the peer protocol, which covers the messages in `proto/` and their semantics.
/// Both sides of a connection must use the same version. Adding a field to a message does not
/// require a new version.
pub const PROTOCOL_VERSION: u32 = 1;

const HEADER: HeaderName = HeaderName::from_static("squorum-greeting");

/// The identities of the caller and the intended recipient, sent in a header with every RPC.
///
/// The format is `version;feature level;caller;target;cluster`, followed by the caller's
/// [`Incarnation`] if it has one. An unknown target or cluster is written as `-`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Handshake {
    pub protocol_version: u32,
    /// The highest feature level that the caller's binary supports.
    pub feature_level: u32,
    pub caller: NodeId,
    /// The ID of the node that the caller expects to reach, if known.
    pub target: Option<NodeId>,
    /// The caller's cluster ID, if the caller is in a cluster.
    pub cluster: Option<[u8; 16]>,
    /// The caller's incarnation. A node that cannot open its data has none.
    pub incarnation: Option<Incarnation>,
}

/// Returns the caller's node ID if the request was received through [`serve`](crate::serve).
pub fn caller<T>(request: &tonic::Request<T>) -> Option<NodeId> {
    let handshake = request.extensions().get::<Handshake>();
    handshake.map(|handshake| handshake.caller)
}

impl Handshake {
    pub(crate) fn insert_into(&self, headers: &mut HeaderMap) {
        let text = HeaderValue::from_str(&self.to_string());
        headers.insert(HEADER, text.expect("a handshake is a valid header value"));
    }

    pub(crate) fn read_from(headers: &HeaderMap) -> Result<Handshake, String> {
        let value = headers
            .get(HEADER)
            .ok_or("the request has no handshake header")?;
        let handshake = value.to_str().ok().and_then(|text| text.parse().ok());
        handshake.ok_or_else(|| "the handshake header is malformed".to_string())
    }

    /// Checks whether this node should accept the request, and returns the reason if not.
    ///
    /// `node` and `cluster` identify this node. If `for_members` is `true`, the caller must belong
    /// to the same cluster.
    pub(crate) fn check(
        &self,
        node: NodeId,
        cluster: Option<[u8; 16]>,
        for_members: bool,
    ) -> Result<(), String> {
        if self.protocol_version != PROTOCOL_VERSION {
            return Err(format!(
                "node {node} uses protocol version {PROTOCOL_VERSION}, but the caller uses \
                 version {}",
                self.protocol_version
            ));
        }
        if self.target.is_some_and(|target| target != node) {
            return Err(format!(
                "this is node {node}, but the request is addressed to another node"
            ));
        }
        if !for_members {
            return Ok(());
        }
        let (Some(own), Some(callers_cluster)) = (cluster, self.cluster) else {
            let side = if cluster.is_none() { "node" } else { "caller" };
            return Err(format!("the {side} is not in a cluster yet"));
        };
        if own != callers_cluster {
            return Err(format!(
                "node {node} is in cluster {:032x}, but the caller is in cluster {:032x}",
                u128::from_be_bytes(own),
                u128::from_be_bytes(callers_cluster)
            ));
        }
        if self.target.is_none() {
            return Err("the request does not specify a target node".to_string());
        }
        Ok(())
    }
}

impl fmt::Display for Handshake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (version, level) = (self.protocol_version, self.feature_level);
        write!(f, "{version};{level};{};", self.caller.0)?;
        match self.target {
            Some(target) => write!(f, "{};", target.0)?,
            None => f.write_str("-;")?,
        }
        match self.cluster {
            Some(cluster) => write!(f, "{:032x}", u128::from_be_bytes(cluster))?,
            None => f.write_str("-")?,
        }
        match self.incarnation {
            Some(incarnation) => write!(f, ";{incarnation}"),
            None => Ok(()),
        }
    }
}

impl FromStr for Handshake {
    type Err = ();

    /// Parses a handshake header. Unknown trailing fields are ignored so that later versions can
    /// add fields. Only the protocol version determines compatibility.
    fn from_str(text: &str) -> Result<Handshake, ()> {
        let mut fields = text.splitn(6, ';');
        let mut field = || fields.next().ok_or(());
        let protocol_version = field()?.parse().map_err(drop)?;
        let feature_level = field()?.parse().map_err(drop)?;
        let caller = NodeId(field()?.parse().map_err(drop)?);
        let target = match field()? {
            "-" => None,
            node => Some(NodeId(node.parse().map_err(drop)?)),
        };
        let cluster = match field()? {
            "-" => None,
            id => Some(u128::from_str_radix(id, 16).map_err(drop)?.to_be_bytes()),
        };
        Ok(Handshake {
            protocol_version,
            feature_level,
            caller,
            target,
            cluster,
            incarnation: fields.next().map(str::parse).transpose()?,
        })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    const HANDSHAKE: Handshake = Handshake {
        protocol_version: PROTOCOL_VERSION,
        feature_level: 3,
        caller: NodeId(7),
        target: Some(NodeId(8)),
        cluster: Some([1; 16]),
        incarnation: None,
    };

    #[test]
    fn a_handshake_round_trips_through_its_header() {
        let non_member = Handshake {
            target: None,
            cluster: None,
            ..HANDSHAKE
        };
        let with_incarnation = Handshake {
            incarnation: Some(Incarnation {
                boot_count: 5,
                nonce: u64::MAX,
            }),
            ..non_member
        };
        for handshake in [HANDSHAKE, non_member, with_incarnation] {
            let mut headers = HeaderMap::new();
            handshake.insert_into(&mut headers);
            assert_eq!(Handshake::read_from(&headers), Ok(handshake));
        }
        assert_eq!(non_member.to_string(), "1;3;7;-;-");
        let text = "1;3;7;-;-;0000000000000005;ffffffffffffffff";
        assert_eq!(with_incarnation.to_string(), text);
        assert_eq!(
            format!("{text};from a later version").parse(),
            Ok(with_incarnation)
        );
        for text in [
            "",
            "1;3;7;8",
            "1;3;7;8;xyz",
            "1;3;;8;-",
            "-1;3;7;8;-",
            "1;3;7;8;-;5",
        ] {
            assert!(text.parse::<Handshake>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_rejection_describes_the_mismatch() {
        let check = |handshake: Handshake, for_members| {
            handshake
                .check(NodeId(8), Some([1; 16]), for_members)
                .err()
                .unwrap_or_default()
        };
        assert_eq!(check(HANDSHAKE, true), "");
        let newer = Handshake {
            protocol_version: 2,
            ..HANDSHAKE
        };
        assert!(check(newer, false).contains("version 1, but the caller uses version 2"));
        let misaddressed = Handshake {
            target: Some(NodeId(9)),
            ..HANDSHAKE
        };
        assert!(check(misaddressed, false).contains("this is node 0000000000000008"));
        let foreign = Handshake {
            cluster: Some([2; 16]),
            ..HANDSHAKE
        };
        assert!(check(foreign, true).contains("in cluster 0202"));
        assert_eq!(check(foreign, false), "");
        let without_cluster = Handshake {
            cluster: None,
            ..HANDSHAKE
        };
        assert!(check(without_cluster, true).contains("caller is not in a cluster"));
        let without_target = Handshake {
            target: None,
            ..HANDSHAKE
        };
        assert!(check(without_target, true).contains("does not specify a target node"));
        assert_eq!(check(without_target, false), "");
        let server_without_cluster = HANDSHAKE.check(NodeId(8), None, true);
        assert!(
            server_without_cluster
                .unwrap_err()
                .contains("node is not in a cluster")
        );
    }
}
