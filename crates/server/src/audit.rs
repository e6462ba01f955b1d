use squorum_audit::{AuditLog, NodeLabel};
use squorum_types::NodeId;
use tokio::signal::unix::{SignalKind, signal};

use crate::configuration::Configuration;

/// Opens the audit log, if one is configured, and reopens the file on every SIGHUP.
///
/// Handling SIGHUP also stops that signal from terminating the process.
pub(crate) fn open(configuration: &Configuration, node: NodeId) -> anyhow::Result<AuditLog> {
    let Some(file) = &configuration.audit_log else {
        return Ok(AuditLog::disabled());
    };
    let label = NodeLabel {
        name: configuration.name.clone(),
        id: node.to_string(),
    };
    let log = AuditLog::open(file, label)?;
    let mut hangup = signal(SignalKind::hangup())?;
    let reopened = log.clone();
    tokio::spawn(async move {
        while hangup.recv().await.is_some() {
            reopened.reopen();
        }
    });
    Ok(log)
}
