//! Kills a process while its threads commit, flush and replace a range, then checks the recovered
//! store.
//!
//! The child process is another instance of this test binary. Each of its threads commits numbered
//! batches. Batch `n` writes a few rows, deletes the rows of batch `n - KEPT`, and records the last
//! batch that every other thread had committed before it started.
//!
//! The recovered store must contain a prefix of the commits. Every batch must be complete, no
//! thread may have a gap, and every batch recorded by a surviving batch must also have survived. In
//! addition, nothing acknowledged by a flush or a range replacement may be missing.

use std::fs::{File, OpenOptions};
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use squorum_store::{Cursor, Store, View, WriteBatch};
use squorum_store_rocksdb::RocksStore;
use squorum_types::Random;

use crate::small;

const THREADS: usize = 4;
/// Number of recent batches per thread whose rows have not been deleted yet.
const KEPT: u64 = 8;
const ROWS: u64 = 3;
const DIRECTORY: &str = "SQUORUM_KILL_DIRECTORY";

type Numbers = [u64; THREADS];

#[test]
fn a_killed_process_leaves_a_prefix() {
    let mut random = Random::new(crate::seed());
    let directory = tempfile::tempdir().unwrap();
    let mut found = [0; THREADS];
    let mut replaced = 0;
    for round in 0..crate::size(12, 300) {
        // Sometimes kill the child very early, so that it dies while it is still opening or
        // recovering the store.
        let lifetime =
            Duration::from_millis(1 + random.below(if round % 4 == 0 { 40 } else { 400 }));
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(["kill::child", "--exact", "--nocapture"])
            .env(DIRECTORY, directory.path())
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        if round == 1 {
            wait_for_acknowledgements(directory.path());
        }
        std::thread::sleep(lifetime);
        child.kill().unwrap();
        let status = child.wait().unwrap();
        assert!(
            status.code().is_none(),
            "the child exited before it was killed: {status}"
        );

        let store = RocksStore::open(&directory.path().join("db"), &small()).unwrap();
        let before = (found, replaced);
        found = check_batches(&store);
        replaced = check_replaced(&store);
        let (flushed, acknowledged) = read_acknowledged(directory.path());
        for thread in 0..THREADS {
            assert!(
                found[thread] >= flushed[thread],
                "recovered {found:?}, but {flushed:?} was flushed"
            );
            assert!(
                found[thread] >= before.0[thread],
                "batches recovered in an earlier round were lost"
            );
        }
        assert!(
            replaced >= acknowledged.max(before.1),
            "a range replacement was lost"
        );
    }
    println!("batches {found:?}, replacements {replaced}");
    assert!(
        found.iter().all(|number| *number > 0) && replaced > 0,
        "the child processes made no progress"
    );
}

/// Waits until the child has flushed a batch from every thread and replaced the range at least
/// once. Without this wait, a slow disk could cause every child to be killed before it gets that
/// far.
fn wait_for_acknowledgements(directory: &Path) {
    let started = Instant::now();
    loop {
        let (flushed, replaced) = read_acknowledged(directory);
        if flushed.iter().all(|number| *number > 0) && replaced > 0 {
            return;
        }
        assert!(
            started.elapsed() < Duration::from_secs(60),
            "the child process is making no progress"
        );
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Asserts that the store contains a prefix of the commits, and returns the last batch number of
/// each thread.
fn check_batches(store: &RocksStore) -> Numbers {
    let mut notes: [Vec<Numbers>; THREADS] = Default::default();
    let mut last = [0; THREADS];
    for thread in 0..THREADS {
        let mut rows = Vec::new();
        let mut cursor = store
            .scan(&row_key(thread, 0, 0)..&row_key(thread + 1, 0, 0))
            .unwrap();
        while let Some((key, value)) = cursor.next().unwrap() {
            rows.push(u64::from_be_bytes(key[1..9].try_into().unwrap()));
            notes[thread].push(decode(value));
        }
        let Some(&highest) = rows.last() else {
            continue;
        };
        let lowest = highest.saturating_sub(KEPT - 1).max(1);
        let expect: Vec<_> = (lowest..=highest)
            .flat_map(|number| [number; ROWS as usize])
            .collect();
        assert_eq!(
            rows, expect,
            "thread {thread} has a partial or missing batch"
        );
        last[thread] = highest;
    }
    for note in notes.iter().flatten() {
        for thread in 0..THREADS {
            assert!(
                note[thread] <= last[thread],
                "a surviving batch was committed after {note:?}, but only {last:?} survived"
            );
        }
    }
    last
}

/// Asserts that the replaced range contains all of the rows from a single replacement and no
/// others. Returns the generation number of that replacement.
fn check_replaced(store: &RocksStore) -> u64 {
    let mut cursor = store.scan(&replaced_key(0)..&[0xff]).unwrap();
    let mut generations = Vec::new();
    while let Some((_, value)) = cursor.next().unwrap() {
        generations.push(u64::from_be_bytes(value[..8].try_into().unwrap()));
    }
    let Some(&generation) = generations.first() else {
        return 0;
    };
    assert!(
        generations.iter().all(|other| *other == generation),
        "two generations are mixed"
    );
    assert_eq!(
        generations.len() as u64,
        replaced_rows(generation),
        "rows are missing"
    );
    generation
}

/// The entry point of the child process, which runs until it is killed. It does nothing in a normal
/// test run.
#[test]
fn child() {
    let Some(directory) = std::env::var_os(DIRECTORY) else {
        return;
    };
    let directory = Path::new(&directory);
    let store = RocksStore::open(&directory.join("db"), &small()).unwrap();
    let start = check_batches(&store);
    let committed = start.map(AtomicU64::new);
    std::thread::scope(|scope| {
        for thread in 0..THREADS {
            let (store, committed) = (&store, &committed);
            scope.spawn(move || commit_forever(store, committed, thread));
        }
        scope.spawn(|| replace_forever(&store, directory));
        flush_forever(&store, &committed, directory);
    });
}

fn commit_forever(store: &RocksStore, committed: &[AtomicU64; THREADS], thread: usize) {
    let mut number = committed[thread].load(Ordering::SeqCst);
    loop {
        number += 1;
        let mut note = [0; THREADS];
        for (other, note) in note.iter_mut().enumerate() {
            *note = committed[other].load(Ordering::SeqCst);
        }
        let mut batch = WriteBatch::new();
        for row in 0..ROWS {
            let mut value = encode(note);
            value.resize(value.len() + (number % 7 * 100) as usize, 0);
            batch.put(row_key(thread, number, row), value);
            if let Some(old) = number.checked_sub(KEPT) {
                batch.delete(row_key(thread, old, row));
            }
        }
        store.commit(batch).unwrap();
        committed[thread].store(number, Ordering::SeqCst);
    }
}

fn flush_forever(store: &RocksStore, committed: &[AtomicU64; THREADS], directory: &Path) {
    let mut file = appended(&directory.join("flushed"));
    loop {
        let mut numbers = [0; THREADS];
        for (thread, number) in numbers.iter_mut().enumerate() {
            *number = committed[thread].load(Ordering::SeqCst);
        }
        store.flush().unwrap();
        // Append the record with a single write. If the process is killed, the record is then
        // either complete or cut short, and the parent ignores a partial record.
        file.write_all(&encode(numbers)).unwrap();
        std::thread::sleep(Duration::from_millis(5));
    }
}

fn replace_forever(store: &RocksStore, directory: &Path) {
    let mut file = appended(&directory.join("replaced"));
    let mut generation = check_replaced(store);
    loop {
        generation += 1;
        let mut rows = (0..replaced_rows(generation)).map(|row| {
            let mut value = generation.to_be_bytes().to_vec();
            value.resize(500, 0);
            Ok((
                replaced_key(row * (1 + generation % 3)).into(),
                Bytes::from(value),
            ))
        });
        let range = replaced_key(0).into()..Bytes::from_static(&[0xff]);
        store
            .replace_range(range, &mut rows, &directory.join("scratch"))
            .unwrap();
        file.write_all(&generation.to_be_bytes()).unwrap();
    }
}

fn replaced_rows(generation: u64) -> u64 {
    1 + generation * 37 % 200
}

fn replaced_key(row: u64) -> Vec<u8> {
    [&[THREADS as u8 + 1][..], &row.to_be_bytes()].concat()
}

fn row_key(thread: usize, number: u64, row: u64) -> Vec<u8> {
    [
        &[thread as u8][..],
        &number.to_be_bytes(),
        &row.to_be_bytes(),
    ]
    .concat()
}

fn encode(numbers: Numbers) -> Vec<u8> {
    numbers
        .iter()
        .flat_map(|number| number.to_be_bytes())
        .collect()
}

fn decode(bytes: &[u8]) -> Numbers {
    std::array::from_fn(|thread| u64::from_be_bytes(bytes[thread * 8..][..8].try_into().unwrap()))
}

fn appended(path: &Path) -> File {
    OpenOptions::new()
        .create(true)
        .append(true)
        .open(path)
        .unwrap()
}

/// Reads the progress that the child processes have reported. Returns the last flushed batch number
/// of each thread, and the generation number of the last completed range replacement.
fn read_acknowledged(directory: &Path) -> (Numbers, u64) {
    let flushed = std::fs::read(directory.join("flushed")).unwrap_or_default();
    let replaced = std::fs::read(directory.join("replaced")).unwrap_or_default();
    let (flushed, _) = flushed.as_chunks::<{ THREADS * 8 }>();
    let (replaced, _) = replaced.as_chunks();
    (
        flushed.last().map_or([0; THREADS], |last| decode(last)),
        replaced.last().copied().map_or(0, u64::from_be_bytes),
    )
}
