//! Tests that tell damage from torn writes, and tests of the scrubber.

use std::path::PathBuf;

use squorum_log::sim::SimDisk;
use squorum_log::{Log, LogId, ScrubPosition, Stepper};

use crate::faults::{newest_segment, open, submit};
use crate::support::{GROUP, read_all};

/// Writes the entries 1 to `last` in separate batches, and never syncs the marker.
fn write(disk: &SimDisk, last: u64) -> (Log, Stepper) {
    let (log, mut stepper) = open(disk).unwrap();
    log.enable_seals();
    for index in 1..=last {
        submit(&log, index);
        assert!(stepper.step());
    }
    (log, stepper)
}

fn damage_entry(disk: &SimDisk, index: u8) -> PathBuf {
    let path = newest_segment(disk);
    let content = disk.content(&path);
    let offset = content.windows(1_000).position(|it| it == [index; 1_000]);
    disk.flip_bit(&path, (offset.unwrap() as u64 + 500) * 8);
    path
}

fn scrub(log: &Log) -> bool {
    let (mut next, mut is_damaged) = (Some(ScrubPosition::default()), false);
    while let Some(position) = next {
        let scrubbed = log.scrub(position, 3_000).unwrap();
        is_damaged |= scrubbed.damaged_segment.is_some();
        next = scrubbed.next;
    }
    is_damaged
}

#[test]
fn damage_to_the_last_entry_is_detected_after_a_kill() {
    let disk = SimDisk::new(1);
    let _process = write(&disk, 10);
    disk.kill();
    damage_entry(&disk, 10);
    assert!(open(&disk).unwrap_err().is_data_loss());
}

#[test]
fn damage_before_the_last_batch_is_detected_after_a_power_cut() {
    for seed in 0..50 {
        let disk = SimDisk::new(seed);
        let _process = write(&disk, 10);
        disk.power_cut();
        damage_entry(&disk, 9);
        assert!(open(&disk).unwrap_err().is_data_loss(), "seed {seed}");
    }
}

#[test]
fn a_segment_that_a_scrub_finds_damaged_is_deleted_after_a_purge() {
    let disk = SimDisk::new(1);
    let (log, mut stepper) = write(&disk, 25);
    assert!(!scrub(&log));
    let path = damage_entry(&disk, 22);
    assert!(scrub(&log));
    submit(&log, 26);
    while stepper.step() {}
    assert_eq!(log.health().damaged_segments, 1);

    let upto = LogId { term: 1, index: 25 };
    log.purge(GROUP, upto, Box::new(drop)).unwrap();
    while stepper.step() {}
    let health = log.health();
    assert_eq!((health.damaged_segments, health.discarded_segments), (0, 1));
    assert!(disk.content(&path).is_empty() && !scrub(&log));
    disk.power_cut();
    let (log, _stepper) = open(&disk).unwrap();
    assert_eq!(read_all(&log, GROUP).len(), 1);
}
