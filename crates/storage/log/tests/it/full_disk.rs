//! Tests of writing to and reopening a log on a full simulated disk.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use squorum_log::sim::SimDisk;
use squorum_log::{File, FileSystem, Log, LogId, Options, Stepper};

use crate::support::{GROUP, entry, read_all};

const DIRECTORY: &str = "/log";
const SEGMENT_BYTES: u64 = 16 << 10;

fn open(disk: &SimDisk) -> (Log, Stepper) {
    let options = Options {
        segment_bytes: SEGMENT_BYTES,
        spare_segments: 0,
        ..Options::default()
    };
    Log::open_stepped(disk.boot(), DIRECTORY, options).unwrap()
}

/// Appends entries of 1 kB each and tracks the number of durable entries in `durable`.
fn append(log: &Log, indexes: std::ops::Range<u64>, durable: &Arc<AtomicU64>) {
    for index in indexes {
        let durable = Arc::clone(durable);
        let done = Box::new(move |result: Result<(), _>| {
            result.unwrap();
            durable.store(index + 1, Ordering::SeqCst);
        });
        log.append(GROUP, vec![entry(1, index, vec![7; 1000])], done)
            .unwrap();
    }
}

/// Steps the writer until it makes no more progress.
fn write(stepper: &mut Stepper) {
    while stepper.step() {}
}

#[test]
fn the_log_waits_for_disk_space_without_losing_data() {
    let (disk, durable) = (SimDisk::new(1), Arc::default());
    let (log, mut stepper) = open(&disk);
    disk.set_capacity(disk.used_bytes());
    append(&log, 0..100, &durable);
    write(&mut stepper);
    assert!(log.health().out_of_space_for.is_some());
    assert!(log.health().failure.is_none());
    // All of the entries are in one batch, and only part of that batch fits on the disk. None of
    // them should have been acknowledged.
    assert_eq!(durable.load(Ordering::SeqCst), 0);
    assert_eq!(log.state(GROUP).synced_index, None);

    disk.set_capacity(u64::MAX);
    write(&mut stepper);
    assert_eq!(log.health().out_of_space_for, None);
    assert_eq!(durable.load(Ordering::SeqCst), 100);
    disk.power_cut();
    assert_eq!(read_all(&open(&disk).0, GROUP).len(), 100);
}

/// Purging must work on a full disk. Although a purge frees space, its own record has to be written
/// first, so the log must use its reserved space.
#[test]
fn the_reserve_allows_purging_on_a_full_disk() {
    let (disk, durable) = (SimDisk::new(2), Arc::default());
    let (log, mut stepper) = open(&disk);
    append(&log, 0..15, &durable);
    write(&mut stepper);
    disk.set_capacity(disk.used_bytes());
    for round in 1..=20 {
        // Append more than fits into the rest of the segment.
        let last = 15 * (round + 1);
        append(&log, last - 15..last, &durable);
        let upto = LogId {
            term: 1,
            index: last - 2,
        };
        log.purge(GROUP, upto, Box::new(|result| result.unwrap()))
            .unwrap();
        write(&mut stepper);
        assert_eq!(durable.load(Ordering::SeqCst), last, "round {round}");
    }
    assert!(log.health().segments <= 2);
}

/// Earlier versions could not restart on a full disk. This test checks that we can open a log in
/// the state that such a version left behind. The segments are full, there is an empty segment file
/// for each failed restart, and the disk has neither reserved nor free space.
#[test]
fn a_log_on_a_full_disk_opens() {
    let (disk, durable) = (SimDisk::new(3), Arc::default());
    let (log, mut stepper) = open(&disk);
    append(&log, 0..40, &durable);
    write(&mut stepper);
    disk.kill();
    disk.lose_file(Path::new("/log/spare-00000000000000000000"));
    let file_system = disk.boot();
    for number in [90, 91] {
        let name = format!("/log/{number:020}.log");
        let file: Arc<dyn File> = file_system.create(Path::new(&name)).unwrap();
        file.preallocate(SEGMENT_BYTES).unwrap();
    }
    disk.set_capacity(disk.used_bytes());

    let (log, mut stepper) = open(&disk);
    assert_eq!(read_all(&log, GROUP).len(), 40);
    append(&log, 40..41, &durable);
    write(&mut stepper);
    assert_eq!(durable.load(Ordering::SeqCst), 41);
    let files = disk.files();
    let is_left = |(path, _): &(std::path::PathBuf, u64)| path.to_string_lossy().contains("0009");
    let left: Vec<_> = files.into_iter().filter(is_left).collect();
    assert_eq!(
        left.len(),
        1,
        "only the new segment should remain: {left:?}"
    );
}

/// Restarts the log repeatedly on a full disk. Every restart needs a new segment, so the log
/// eventually runs out of both free and reserved space.
#[test]
fn a_log_can_be_reopened_repeatedly_on_a_full_disk() {
    let (disk, durable) = (SimDisk::new(4), Arc::default());
    let (log, mut stepper) = open(&disk);
    append(&log, 0..15, &durable);
    write(&mut stepper);
    disk.kill();
    for starts in 1..=10 {
        disk.set_capacity(disk.used_bytes());
        let (log, mut stepper) = open(&disk);
        assert_eq!(read_all(&log, GROUP).len(), 15, "start {starts}");
        let vote = Box::new(|_: Result<(), _>| ());
        log.save_vote(GROUP, vec![starts; 100].into(), vote)
            .unwrap();
        write(&mut stepper);
        disk.power_cut();
    }

    disk.set_capacity(disk.used_bytes());
    let (log, mut stepper) = open(&disk);
    append(&log, 15..30, &durable);
    write(&mut stepper);
    assert!(log.health().out_of_space_for.is_some());
    disk.set_capacity(u64::MAX);
    write(&mut stepper);
    assert_eq!(durable.load(Ordering::SeqCst), 30);
    disk.power_cut();
    assert_eq!(read_all(&open(&disk).0, GROUP).len(), 30);
}
