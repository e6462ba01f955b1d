//! Metrics for disk space, the write-ahead log, checkpoints and snapshots.

use std::fmt;

use squorum_management::{LogObservation, Observation};

use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, node: &Observation) -> fmt::Result {
    let log = &node.log;
    disk(encoder, log)?;
    encoder.gauge(
        "squorum_log_disk_bytes",
        "Disk space used by the write-ahead log",
        log.disk_bytes,
    )?;
    encoder.gauge(
        "squorum_log_segments",
        "Number of write-ahead log segments in use",
        log.segments,
    )?;
    encoder.counter(
        "squorum_log_written_bytes",
        "Number of bytes written to the write-ahead log",
        log.written_bytes,
    )?;
    encoder.counter(
        "squorum_log_records",
        "Number of records written to the write-ahead log",
        log.records,
    )?;
    encoder.counter(
        "squorum_log_syncs",
        "Number of times the write-ahead log was synced to disk",
        log.syncs,
    )?;
    encoder.durations(
        "squorum_log_sync_duration_seconds",
        "Time taken to write and sync a batch of log records",
        &log.sync_times,
    )?;
    encoder.gauge(
        "squorum_log_sync_in_progress_seconds",
        "How long the current write-ahead log sync has been running",
        log.sync_in_progress.as_secs_f64(),
    )?;
    encoder.gauge(
        "squorum_log_queued_bytes",
        "Number of bytes waiting to be written to the write-ahead log",
        log.queued_bytes,
    )?;
    encoder.gauge(
        "squorum_log_tail_bytes",
        "Memory used to cache recent log entries",
        log.tail_bytes,
    )?;
    encoder.durations(
        "squorum_checkpoint_duration_seconds",
        "Time taken to complete a checkpoint",
        &node.checkpoints,
    )?;
    snapshots(encoder, node)
}

fn disk(encoder: &mut MetricsEncoder<'_>, log: &LogObservation) -> fmt::Result {
    if let Some(space) = &log.space {
        encoder.gauge(
            "squorum_disk_free_bytes",
            "Free space on the file system that contains the data directory",
            space.free_bytes,
        )?;
        encoder.gauge(
            "squorum_disk_size_bytes",
            "Size of the file system that contains the data directory",
            space.total_bytes,
        )?;
        encoder.gauge(
            "squorum_disk_room_bytes",
            "Disk space that is still available for storing messages. Send requests are \
             rejected when this value reaches 0",
            log.usable_bytes,
        )?;
    }
    encoder.gauge(
        "squorum_disk_standby",
        "1 if this node has stopped replicating messages because its disk is full of files \
         that do not belong to Squorum, otherwise 0",
        u64::from(log.is_standby),
    )
}

fn snapshots(encoder: &mut MetricsEncoder<'_>, node: &Observation) -> fmt::Result {
    let snapshots = &node.snapshots;
    encoder.counter(
        "squorum_snapshots_sent",
        "Number of snapshots that this node has sent successfully",
        snapshots.sent,
    )?;
    encoder.counter(
        "squorum_snapshots_sent_bytes",
        "Number of snapshot bytes that this node has sent",
        snapshots.sent_bytes,
    )?;
    encoder.counter(
        "squorum_snapshots_failed",
        "Number of snapshot transfers from this node that did not complete",
        snapshots.failed,
    )?;
    encoder.counter(
        "squorum_snapshots_installed",
        "Number of snapshots that this node has received and installed",
        snapshots.installed,
    )?;
    encoder.counter(
        "squorum_snapshots_installed_bytes",
        "Number of snapshot bytes that this node has installed",
        snapshots.installed_bytes,
    )
}
