use std::sync::mpsc::{Sender, channel};
use std::time::Duration;

use parking_lot::Mutex;

/// Simulates a slow disk by delaying completions. Syncs run sequentially, and each sync covers all
/// operations that are waiting.
#[derive(Default)]
pub(super) struct SlowDisk(Mutex<Option<Sender<Operation>>>);

struct Operation {
    syncs: u32,
    done: Box<dyn FnOnce() + Send>,
}

impl SlowDisk {
    /// Makes every subsequent sync take `sync_time`. This may only be called once.
    pub(super) fn slow_down(&self, sync_time: Duration) {
        let (operations, waiting) = channel::<Operation>();
        std::thread::spawn(move || {
            while let Ok(first) = waiting.recv() {
                let batch: Vec<_> = std::iter::once(first).chain(waiting.try_iter()).collect();
                let syncs = batch.iter().map(|operation| operation.syncs).max();
                std::thread::sleep(sync_time * syncs.unwrap_or(1));
                for operation in batch {
                    (operation.done)();
                }
            }
        });
        *self.0.lock() = Some(operations);
    }

    /// Calls `done` once the simulated disk has performed the given number of syncs.
    pub(super) fn synced(&self, syncs: u32, done: impl FnOnce() + Send + 'static) {
        let disk = self.0.lock();
        match &*disk {
            Some(disk) => {
                let done = Box::new(done);
                // The send cannot fail, because the thread runs until the sender is dropped.
                let _ = disk.send(Operation { syncs, done });
            }
            None => {
                drop(disk);
                done();
            }
        }
    }
}
