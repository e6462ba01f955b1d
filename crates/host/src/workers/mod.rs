//! Background tasks that run alongside the Raft groups.
//!
//! Most workers act only on the groups that this node leads. Leadership can change at any time, so
//! a worker must tolerate repeating work that another node has already started.

mod checkpointer;
mod confirmer;
mod controller;
mod disk_manager;
mod key_rewrapper;
mod key_uses;
mod leadership_transfer;
mod leaderships;
mod level_upgrader;
mod membership;
mod principal_sweeper;
mod rebalancer;
mod replica_manager;
mod restore_follower;
mod service_keys;
mod session_closer;
mod shard_opener;
mod shard_restart;
mod tls_enforcer;
mod usage_refresher;
mod watchdog;

pub(crate) use self::checkpointer::{Checkpointer, free_space_before_start};
pub(crate) use self::confirmer::Confirmer;
pub(crate) use self::controller::Controller;
pub(crate) use self::disk_manager::DiskManager;
pub(crate) use self::key_rewrapper::KeyRewrapper;
pub(crate) use self::key_uses::KeyUseRecorder;
pub(crate) use self::leadership_transfer::{Successors, transfer_all_leaderships};
pub(crate) use self::leaderships::NodeLeaderships;
pub(crate) use self::level_upgrader::LevelUpgrader;
pub(crate) use self::membership::MembershipWorker;
pub(crate) use self::principal_sweeper::PrincipalSweeper;
pub(crate) use self::rebalancer::{LoadSampler, Rebalancer, Widener};
pub use self::rebalancer::{changed_zones, observe};
pub(crate) use self::replica_manager::{ReplicaManager, start_replica};
pub(crate) use self::restore_follower::RestoreFollower;
pub(crate) use self::service_keys::{KmsKeyManager, service_key};
pub(crate) use self::session_closer::SessionCloser;
pub(crate) use self::shard_opener::ShardOpener;
pub use self::tls_enforcer::require_peer_tls;
pub(crate) use self::tls_enforcer::{TlsEnforcer, uses_tls_with_all_members};
pub(crate) use self::usage_refresher::UsageRefresher;
pub(crate) use self::watchdog::{SYNC_SLOW, Watchdog};
