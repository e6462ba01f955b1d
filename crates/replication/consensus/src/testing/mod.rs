//! Test support for crates that provide another store implementation. It includes a runner for
//! openraft's storage test suite and a simple state machine.

mod held_log;
mod ledger;
mod position;
mod slow_disk;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use squorum_log::{Log, OpenError, Options, RealFileSystem};
use squorum_store::StateStore;
use squorum_types::{GroupId, NodeId};
use tempfile::TempDir;

pub use self::held_log::HeldLog;
pub use self::ledger::{Ledger, Outcome};
pub use self::position::Position;
use crate::entry_log::LogStorage;
use crate::group::Parts;
use crate::options::GroupOptions;
use crate::raft_types::{TypeConfig, log_id};
use crate::rows::StoredState;
use crate::state_machine::StateMachine;

/// Runs openraft's storage test suite against a real log in a temporary directory and the stores
/// returned by `make_store`, which must be new and empty.
///
/// Panics if an assertion in the suite fails. Storage errors are returned as strings.
pub async fn storage_suite<F>(make_store: F) -> Result<(), String>
where
    F: Fn() -> StateStore + Send + Sync + 'static,
{
    Suite::test_all(Builder(make_store))
        .await
        .map_err(|error| error.to_string())
}

/// Opens a log with small segments, which is cheap enough to do in every test. If the writer thread
/// of a recently dropped log still holds the directory lock, this waits for the lock to be
/// released.
pub fn small_log(directory: impl Into<PathBuf>) -> Log {
    let directory = directory.into();
    let options = Options {
        segment_bytes: 1 << 20,
        spare_segments: 1,
        ..Options::default()
    };
    let deadline = Instant::now() + Duration::from_secs(10);
    loop {
        match Log::open(Arc::new(RealFileSystem), &directory, options.clone()) {
            Err(OpenError::Locked) if Instant::now() < deadline => {
                std::thread::sleep(Duration::from_millis(2));
            }
            opened => return opened.expect("failed to open the test log"),
        }
    }
}

struct Builder<F>(F);

impl<F: Fn() -> StateStore + Send + Sync + 'static>
    StoreBuilder<TypeConfig, LogStorage, StateMachine, TempDir> for Builder<F>
{
    async fn build(&self) -> Result<(TempDir, LogStorage, StateMachine), StorageError<TypeConfig>> {
        let directory = tempfile::tempdir().expect("failed to create a temporary directory");
        let log = small_log(directory.path().join("log"));
        let scratch = directory.path().join("scratch");
        let options = GroupOptions::new(GroupId(1), NodeId(0), scratch);
        let store = (self.0)();
        let stored =
            StoredState::read(&store, options.group).expect("failed to read the empty store");
        let ledger = Ledger::open(&store, options.group).expect("failed to read the empty store");
        let parts = Parts::new(&options, Arc::new(log), store, ledger, stored)
            .expect("failed to start the apply thread");
        // The suite purges entries that were never applied, so disable the durability check.
        parts
            .machine
            .log
            .view
            .set_durable(log_id(u64::MAX, u64::MAX));
        Ok((directory, parts.storage, parts.machine))
    }
}
