//! The routes. [`table`] declares them, and most other submodules implement a group of handlers.

mod access;
mod backup;
mod cluster_keys;
mod deliveries;
pub(crate) mod description;
mod functions;
mod grant;
mod health;
mod history;
mod keys;
mod messages;
mod metrics;
mod nodes;
mod permissions;
mod policy;
mod problems;
mod queues;
mod rebalance;
mod recovery;
mod request;
mod response;
mod restore;
mod route;
mod schedule_access;
mod schedules;
mod scrub;
mod session;
mod status;
mod stop;
mod table;
mod topic_access;
mod topic_match;
mod topics;
mod upgrade;

pub(crate) use self::route::{AuditedResponse, Route, RouteHandler, Rule, Target};
pub(crate) use self::table::{BACKUP, BACKUP_SECRETS, CHANGE_MEMBERS, GET_STATUS, sections};
