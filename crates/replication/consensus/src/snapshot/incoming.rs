use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use super::on_disk::OnDisk;
use super::{ChunkSource, SnapshotData, SnapshotError, SnapshotStore, chunk};
use crate::options::ApplyOn;

/// A snapshot that comes in, chunk by chunk. Meanwhile a thread of its own makes the store's tables
/// from the chunks, so that little is left to do when all have come. The group goes on until then.
pub(crate) struct IncomingSnapshot {
    store: Arc<dyn SnapshotStore>,
    way: Way,
    is_complete: bool,
}

enum Way {
    Thread {
        chunks: mpsc::Sender<Bytes>,
        prepared: JoinHandle<Result<SnapshotData, SnapshotError>>,
    },
    /// Keeps the chunks in memory where no threads may be used.
    Memory(Vec<Bytes>),
}

impl IncomingSnapshot {
    pub(crate) fn begin(store: Arc<dyn SnapshotStore>, apply_on: ApplyOn) -> IncomingSnapshot {
        let way = match apply_on {
            ApplyOn::OwnThread => {
                // What the thread has in hand, and one more.
                let (chunks, incoming) = mpsc::channel(1);
                let store = Arc::clone(&store);
                let prepare = move || prepare(&*store, Box::new(Incoming(incoming)), apply_on);
                let prepared = tokio::task::spawn_blocking(prepare);
                Way::Thread { chunks, prepared }
            }
            ApplyOn::Caller => Way::Memory(Vec::new()),
        };
        IncomingSnapshot {
            store,
            way,
            is_complete: false,
        }
    }

    /// Whether the last chunk has come.
    pub(crate) fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// Takes a chunk when there is room for it. Only [`finish`](Self::finish) tells whether it was
    /// damaged.
    pub(crate) async fn push(&mut self, bytes: Bytes) {
        self.is_complete = chunk::is_end(&bytes);
        match &mut self.way {
            Way::Thread { chunks, .. } => {
                // The thread has ended early: the snapshot was damaged.
                self.is_complete |= chunks.send(bytes).await.is_err();
            }
            Way::Memory(chunks) => chunks.push(bytes),
        }
    }

    /// The whole snapshot, ready to be installed. Fails if anything is damaged or missing.
    pub(crate) async fn finish(self) -> Result<SnapshotData, SnapshotError> {
        match self.way {
            Way::Thread { chunks, prepared } => {
                drop(chunks);
                match prepared.await {
                    Ok(prepared) => prepared,
                    Err(error) => match error.try_into_panic() {
                        Ok(panic) => std::panic::resume_unwind(panic),
                        // The runtime ends, and with it whoever waits here.
                        Err(_) => std::future::pending().await,
                    },
                }
            }
            Way::Memory(chunks) => {
                let chunks = Box::new(Kept(chunks.into_iter()));
                prepare(&*self.store, chunks, ApplyOn::Caller)
            }
        }
    }
}

fn prepare(
    store: &dyn SnapshotStore,
    chunks: Box<dyn ChunkSource>,
    apply_on: ApplyOn,
) -> Result<SnapshotData, SnapshotError> {
    let (header, rows) = store.prepare(SnapshotData::new(chunks)?)?;
    // This leaves the last step little to flush of what others wrote meanwhile.
    store.flush()?;
    Ok(SnapshotData::prepared(header, OnDisk::new(rows, apply_on)))
}

struct Incoming(mpsc::Receiver<Bytes>);

impl ChunkSource for Incoming {
    fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        Ok(self.0.blocking_recv())
    }
}

struct Kept(std::vec::IntoIter<Bytes>);

impl ChunkSource for Kept {
    fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        Ok(self.0.next())
    }
}
