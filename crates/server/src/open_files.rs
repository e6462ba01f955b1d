//! Divides the process's file descriptors between storage and the three ports.
//!
//! A node that cannot open its next log segment has to stop. Connections are therefore limited to the
//! descriptors that remain after storage has its share.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use squorum_admin::AdminPort;

use crate::configuration::Configuration;

/// The default of `fs.nr_open`, which also applies when the hard limit is unlimited.
const LIMIT_MAX: u64 = 1 << 20;
/// For the runtimes, listeners, outgoing connections, name lookups, snapshots, compactions and the files
/// that are read or written occasionally.
const RESERVE: usize = 96;
const CLIENT_CONNECTIONS_MIN: usize = 16;
/// Four connections from each other member of the largest cluster, and some from joining nodes.
const PEER_CONNECTIONS_MIN: usize = 24;

/// The maximum number of descriptors for each use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OpenFiles {
    /// Table files that the state store keeps open.
    pub(crate) tables: u16,
    pub(crate) client_connections: usize,
    pub(crate) admin_connections: usize,
    pub(crate) peer_connections: usize,
    pub(crate) peer_handshakes: usize,
}

impl Default for OpenFiles {
    /// The shares under a sufficiently high limit.
    fn default() -> OpenFiles {
        OpenFiles {
            tables: squorum_store_rocksdb::Options::default().open_files_max,
            client_connections: squorum_aws::LIMITS.connections_max,
            admin_connections: AdminPort::CONNECTIONS_MAX,
            peer_connections: squorum_peer::CONNECTIONS_MAX,
            peer_handshakes: squorum_peer::HANDSHAKES_MAX,
        }
    }
}

impl OpenFiles {
    /// Raises the soft limit to the hard limit and divides it.
    pub(crate) fn claim(configuration: &Configuration) -> anyhow::Result<OpenFiles> {
        let limit = raise_limit();
        let segments = log_segments(configuration);
        let wanted = OpenFiles::default().total(segments);
        let advice = format!(
            "raise it to at least {wanted} with `ulimit -n`, LimitNOFILE= in the systemd unit, or \
             `docker run --ulimit nofile=`"
        );
        let Some(shares) = OpenFiles::within(limit, segments) else {
            anyhow::bail!("the limit of {limit} open files is too low to run a node; {advice}");
        };
        if limit < wanted {
            tracing::warn!(
                "the limit of {limit} open files allows only {} client connections; {advice}",
                shares.client_connections
            );
        }
        Ok(shares)
    }

    /// Returns `None` if `limit` leaves too few descriptors for clients.
    fn within(limit: usize, segments: usize) -> Option<OpenFiles> {
        let full = OpenFiles::default();
        if limit >= full.total(segments) {
            return Some(full);
        }
        let others = OpenFiles {
            tables: u16::try_from(limit / 4).map_or(full.tables, |share| share.min(full.tables)),
            client_connections: 0,
            admin_connections: (limit / 32).clamp(8, full.admin_connections),
            peer_connections: (limit / 16).clamp(PEER_CONNECTIONS_MIN, full.peer_connections),
            peer_handshakes: (limit / 64).clamp(4, full.peer_handshakes),
        };
        let rest = limit.checked_sub(others.total(segments))?;
        (rest >= CLIENT_CONNECTIONS_MIN).then_some(OpenFiles {
            client_connections: rest.min(full.client_connections),
            ..others
        })
    }

    fn total(&self, segments: usize) -> usize {
        let storage = segments + usize::from(self.tables);
        let peers = self.peer_connections + self.peer_handshakes;
        RESERVE + storage + peers + self.admin_connections + self.client_connections
    }
}

/// The log keeps every segment open: those retained for other nodes, those written since the last
/// checkpoint and during the next one, and the spares.
fn log_segments(configuration: &Configuration) -> usize {
    let log = squorum_log::Options::default();
    let bytes = configuration.log_retention_bytes + 3 * configuration.checkpoint_bytes;
    bytes.div_ceil(log.segment_bytes) as usize + log.spare_segments
}

/// Returns the soft limit that is in effect afterwards.
fn raise_limit() -> usize {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let bounded = |limit: Option<u64>| limit.unwrap_or(LIMIT_MAX).min(LIMIT_MAX);
    let (soft, hard) = (bounded(current), bounded(maximum));
    if soft < hard {
        let current = Some(hard);
        match setrlimit(Resource::Nofile, Rlimit { current, maximum }) {
            Ok(()) => return hard as usize,
            Err(error) => tracing::warn!(%error, soft, hard, "cannot raise the open-file limit"),
        }
    }
    soft as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shares_never_exceed_the_limit() {
        for segments in [6, 14, 32, 2_000] {
            for limit in 0..16_000 {
                if let Some(shares) = OpenFiles::within(limit, segments) {
                    assert!(shares.total(segments) <= limit, "{limit}: {shares:?}");
                }
            }
        }
    }

    #[test]
    fn clients_get_what_storage_and_the_other_ports_leave() {
        let clients = |limit| OpenFiles::within(limit, 14).map(|it| it.client_connections);
        assert_eq!(clients(128), None);
        assert_eq!(clients(256), Some(46));
        assert_eq!(clients(1_024), Some(546));
        assert_eq!(OpenFiles::within(65_536, 14), Some(OpenFiles::default()));
    }
}
