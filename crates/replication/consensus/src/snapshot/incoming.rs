use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use super::on_disk::BackgroundDrop;
use super::{ChunkSource, SnapshotData, SnapshotError, SnapshotStore, chunk};
use crate::options::ApplyOn;

/// The buffer holds one body file, so that the transfer continues while the previous file is synced.
const BUFFERED_CHUNKS_MAX: usize = 8;

/// A snapshot that is being received from the leader.
///
/// A background thread builds the store's table files as chunks arrive, so little work remains
/// after the last chunk. The group keeps running during the transfer.
pub(crate) struct IncomingSnapshot {
    store: Arc<dyn SnapshotStore>,
    sink: Sink,
    is_complete: bool,
}

enum Sink {
    Thread {
        chunks: mpsc::Sender<Bytes>,
        prepared: JoinHandle<Result<SnapshotData, SnapshotError>>,
    },
    /// Buffers the chunks in memory. This is used in simulations, which cannot spawn threads.
    Memory(Vec<Bytes>),
}

impl IncomingSnapshot {
    pub(crate) fn begin(store: Arc<dyn SnapshotStore>, apply_on: ApplyOn) -> IncomingSnapshot {
        let sink = match apply_on {
            ApplyOn::OwnThread => {
                let (chunks, incoming) = mpsc::channel(BUFFERED_CHUNKS_MAX);
                let store = Arc::clone(&store);
                let prepare = move || prepare(&*store, Box::new(ChannelChunks(incoming)), apply_on);
                let prepared = tokio::task::spawn_blocking(prepare);
                Sink::Thread { chunks, prepared }
            }
            ApplyOn::Caller => Sink::Memory(Vec::new()),
        };
        IncomingSnapshot {
            store,
            sink,
            is_complete: false,
        }
    }

    /// Returns `true` if the final chunk has been received.
    pub(crate) fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// Adds a chunk, waiting until the buffer has capacity for it. Corrupt chunks are not reported
    /// until [`finish`](Self::finish) is called.
    pub(crate) async fn push(&mut self, bytes: Bytes) {
        self.is_complete = chunk::is_end(&bytes);
        match &mut self.sink {
            Sink::Thread { chunks, .. } => {
                // The send only fails if the thread exited early because the snapshot is corrupt.
                self.is_complete |= chunks.send(bytes).await.is_err();
            }
            Sink::Memory(chunks) => chunks.push(bytes),
        }
    }

    /// Returns the complete snapshot, ready to be installed. Fails if any chunk is corrupt or
    /// missing.
    pub(crate) async fn finish(self) -> Result<SnapshotData, SnapshotError> {
        match self.sink {
            Sink::Thread { chunks, prepared } => {
                drop(chunks);
                match prepared.await {
                    Ok(prepared) => prepared,
                    Err(error) => match error.try_into_panic() {
                        Ok(panic) => std::panic::resume_unwind(panic),
                        // The runtime is shutting down and will drop this task as well.
                        Err(_) => std::future::pending().await,
                    },
                }
            }
            Sink::Memory(chunks) => {
                let chunks = Box::new(BufferedChunks(chunks.into_iter()));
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
    // Other groups have kept writing during the transfer. Flush their writes now, so that there is
    // little left to flush when the snapshot is installed.
    store.flush()?;
    Ok(SnapshotData::prepared(
        header,
        BackgroundDrop::new(rows, apply_on),
    ))
}

struct ChannelChunks(mpsc::Receiver<Bytes>);

impl ChunkSource for ChannelChunks {
    fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        Ok(self.0.blocking_recv())
    }
}

struct BufferedChunks(std::vec::IntoIter<Bytes>);

impl ChunkSource for BufferedChunks {
    fn next_chunk(&mut self) -> Result<Option<Bytes>, SnapshotError> {
        Ok(self.0.next())
    }
}
