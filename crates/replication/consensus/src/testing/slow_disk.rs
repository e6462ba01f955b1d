use std::sync::mpsc::{Sender, channel};
use std::time::Duration;

use parking_lot::Mutex;

/// Reports syncs late. They run one after the other, each for all that waits.
#[derive(Default)]
pub(super) struct SlowDisk(Mutex<Option<Sender<Operation>>>);

struct Operation {
    syncs: u32,
    done: Box<dyn FnOnce() + Send>,
}

impl SlowDisk {
    /// From now on a sync takes so long. Once in a disk's life.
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

    /// `done` after so many syncs.
    pub(super) fn synced(&self, syncs: u32, done: impl FnOnce() + Send + 'static) {
        let disk = self.0.lock();
        match &*disk {
            Some(disk) => {
                let done = Box::new(done);
                // Its thread lives as long as this does.
                let _ = disk.send(Operation { syncs, done });
            }
            None => {
                drop(disk);
                done();
            }
        }
    }
}
