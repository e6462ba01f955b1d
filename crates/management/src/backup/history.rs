//! Remembers when the cluster was last backed up, so that monitoring can alert on missed backups.

use std::time::Duration;

use squorum_proto::identity::LastBackup;
use squorum_records::{Change, Record, RecordKey, Records, TypedRecords};
use squorum_types::Timestamp;

use super::{BackupError, Backups};

impl Backups {
    /// Records that a backup of the given moment has been written completely.
    pub async fn record_backup(&self, taken_at: Timestamp) -> Result<(), BackupError> {
        let records = &self.node.records;
        let (key, taken_at_ms) = (RecordKey::last_backup(), taken_at.min(records.now()).0);
        let recorded = records.update(|| {
            let record = records.get::<LastBackup>(&key)?;
            let mut record = record.unwrap_or_else(|| Record::new(LastBackup::default()));
            record.value.taken_at_ms = taken_at_ms;
            Ok((Change::default().put(&key, &record), ()))
        });
        recorded
            .await
            .map_err(|error: squorum_records::ChangeError| {
                BackupError::Unavailable(error.to_string())
            })
    }

    /// Returns the age of the last successful backup, or `None` if there has been none.
    pub fn backup_age(&self) -> Option<Duration> {
        let now = self.node.records.now();
        Some(Duration::from_millis(now.ms_since(self.last_backup_at()?)))
    }

    /// Returns the moment that the last successful backup captured, or `None` if there has been none.
    pub fn last_backup_at(&self) -> Option<Timestamp> {
        let records = &self.node.records;
        let record = records
            .get::<LastBackup>(&RecordKey::last_backup())
            .ok()??;
        Some(Timestamp(record.value.taken_at_ms))
    }
}
