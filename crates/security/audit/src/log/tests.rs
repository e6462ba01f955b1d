#![allow(clippy::unwrap_used)]

use std::collections::HashMap;
use std::fs;
use std::io::{PipeReader, Read};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::time::Instant;

use serde_json::Value;

use super::*;
use crate::UserIdentity;
use crate::testing::{event, node};

/// A generous timeout that expires only if a test fails.
const TIMEOUT: Duration = Duration::from_secs(60);

fn write(log: &AuditLog, request_id: &str) {
    log.write(
        Claimant::default(),
        &event(request_id, UserIdentity::unverified(None)),
    );
}

/// Writes events with request IDs 0, 1, 2 and so on until the log starts dropping them. Returns the
/// number of events that were not dropped.
fn write_until_lost(log: &AuditLog) -> u64 {
    let mut events = 0;
    while log.lost_lines() < 10 {
        write(log, &events.to_string());
        events += 1;
    }
    events - log.lost_lines()
}

/// Returns the request ID of each line. Panics if a line is incomplete.
fn request_ids(text: &str) -> Vec<String> {
    assert!(text.is_empty() || text.ends_with('\n'));
    let id = |line| serde_json::from_str::<Value>(line).unwrap()["requestID"].take();
    let ids = text.lines().map(id);
    ids.map(|id| id.as_str().unwrap().to_owned()).collect()
}

fn numbers(count: u64) -> Vec<String> {
    (0..count).map(|number| number.to_string()).collect()
}

fn pipe() -> (PipeReader, AuditLog) {
    let (reader, writer) = io::pipe().unwrap();
    let writer = File::from(OwnedFd::from(writer));
    (reader, AuditLog::start(writer, None, node()).unwrap())
}

#[test]
fn new_files_are_private_and_existing_files_are_appended_to() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("audit.log");
    let log = AuditLog::open(&path, node()).unwrap();
    write(&log, "first");
    log.flush(TIMEOUT);
    assert_eq!(log.written_lines(), 1);
    let mode = fs::metadata(&path).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    // Simulate a partial line left by a power failure.
    let text = fs::read_to_string(&path).unwrap() + "{\"eventV";
    fs::write(&path, &text).unwrap();
    let log = AuditLog::open(&path, node()).unwrap();
    write(&log, "second");
    log.flush(TIMEOUT);
    let all = fs::read_to_string(&path).unwrap();
    let added = all.strip_prefix(&text).unwrap().strip_prefix('\n');
    assert_eq!(request_ids(added.unwrap()), ["second"]);

    let missing = directory.path().join("missing/audit.log");
    let error = AuditLog::open(&missing, node()).unwrap_err().to_string();
    assert!(error.starts_with(missing.to_str().unwrap()), "{error}");
}

#[test]
fn a_full_disk_buffers_lines_and_counts_the_overflow() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("audit.log");
    symlink("/dev/full", &path).unwrap();
    let log = AuditLog::open(&path, node()).unwrap();
    let kept = write_until_lost(&log);
    log.flush(Duration::from_millis(10));
    assert_eq!(log.written_lines(), 0);

    fs::remove_file(&path).unwrap();
    log.reopen();
    log.flush(TIMEOUT);
    assert_eq!(log.written_lines(), kept);
    assert_eq!(
        request_ids(&fs::read_to_string(&path).unwrap()),
        numbers(kept)
    );
}

#[test]
fn a_stalled_or_closed_pipe_does_not_block_callers() {
    let (reader, log) = pipe();
    drop(reader);
    write_until_lost(&log);
    let queue = Arc::downgrade(&log.0.as_ref().unwrap().queue);
    drop(log);
    let deadline = Instant::now() + TIMEOUT;
    while queue.strong_count() > 0 {
        assert!(Instant::now() < deadline, "the writer thread did not exit");
        thread::sleep(Duration::from_millis(1));
    }

    let (mut reader, log) = pipe();
    let kept = write_until_lost(&log);
    // Dropping the log stops the writer thread and closes the pipe, but only after all buffered
    // lines have been written.
    drop(log);
    let mut text = String::new();
    reader.read_to_string(&mut text).unwrap();
    assert_eq!(request_ids(&text), numbers(kept));
}

#[test]
fn rotation_does_not_split_lose_or_reorder_lines() {
    const THREADS: u64 = 4;
    const EVENTS: u64 = 1000;
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("audit.log");
    let log = AuditLog::open(&path, node()).unwrap();
    let writers = (0..THREADS).map(|thread| {
        let log = log.clone();
        thread::spawn(move || {
            for number in 0..EVENTS {
                write(&log, &format!("{thread}/{number}"));
                thread::sleep(Duration::from_micros(50));
            }
        })
    });
    let writers: Vec<_> = writers.collect();
    let mut text = String::new();
    let deadline = Instant::now() + TIMEOUT;
    while writers.iter().any(|writer| !writer.is_finished()) {
        let rotated = directory.path().join("audit.log.1");
        fs::rename(&path, &rotated).unwrap();
        log.reopen();
        while !path.exists() {
            assert!(Instant::now() < deadline);
            thread::yield_now();
        }
        text += &fs::read_to_string(rotated).unwrap();
    }
    log.flush(TIMEOUT);
    text += &fs::read_to_string(&path).unwrap();
    let mut by_thread = HashMap::<String, Vec<String>>::new();
    for id in request_ids(&text) {
        let (thread, number) = id.split_once('/').unwrap();
        let numbers = by_thread.entry(thread.to_owned()).or_default();
        numbers.push(number.to_owned());
    }
    assert_eq!(by_thread.len() as u64, THREADS);
    assert!(by_thread.values().all(|found| *found == numbers(EVENTS)));
}
