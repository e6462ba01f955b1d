//! Decides when a file without references can be deleted.
//!
//! Events are ordered by tickets from a single counter. A reader can see the references to a file
//! only if it started after the file was created and before the file was retired.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use super::format::FileId;

#[derive(Default)]
pub(super) struct Retention(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    last_ticket: u64,
    /// Maps the ticket of each reader to the lowest file number that is too new for it.
    readers: BTreeMap<u64, u64>,
    retired: Vec<Retired>,
}

struct Retired {
    file: FileId,
    ticket: u64,
    is_flushed: bool,
}

/// Keeps the files that a reader can see from being deleted.
pub(crate) struct Pin {
    state: Arc<Mutex<State>>,
    ticket: u64,
}

impl State {
    fn ticket(&mut self) -> u64 {
        self.last_ticket += 1;
        self.last_ticket
    }

    fn retire(&mut self, files: Vec<FileId>, is_flushed: bool) {
        let ticket = self.ticket();
        self.retired.extend(files.into_iter().map(|file| Retired {
            file,
            ticket,
            is_flushed,
        }));
    }
}

impl Retention {
    pub(super) fn pin(&self) -> Pin {
        let mut state = self.0.lock();
        let ticket = state.ticket();
        state.readers.insert(ticket, u64::MAX);
        Pin {
            state: Arc::clone(&self.0),
            ticket,
        }
    }

    /// Records that a commit has removed the last references to `files`.
    pub(super) fn retire(&self, files: Vec<FileId>) {
        self.0.lock().retire(files, false);
    }

    /// Like [`retire`](Self::retire), but for a removal that is already durable.
    pub(super) fn retire_flushed(&self, files: Vec<FileId>) {
        self.0.lock().retire(files, true);
    }

    /// Marks the start of a flush. Pass the result to [`flushed`](Self::flushed) if it succeeds.
    pub(super) fn mark(&self) -> u64 {
        self.0.lock().ticket()
    }

    pub(super) fn flushed(&self, mark: u64) {
        for retired in &mut self.0.lock().retired {
            retired.is_flushed |= retired.ticket < mark;
        }
    }

    /// Returns `true` if a file is being kept until the next flush.
    pub(super) fn awaits_flush(&self) -> bool {
        self.0.lock().retired.iter().any(|it| !it.is_flushed)
    }

    /// Returns `true` if a file is being kept only for a reader.
    pub(super) fn awaits_reader(&self) -> bool {
        self.0.lock().retired.iter().any(|it| it.is_flushed)
    }

    /// Removes and returns the files that can be deleted now.
    pub(super) fn take_unused(&self) -> Vec<FileId> {
        let State {
            readers, retired, ..
        } = &mut *self.0.lock();
        let unused = retired.extract_if(.., |it| {
            let mut earlier = readers.range(..it.ticket);
            it.is_flushed && earlier.all(|(_, too_new)| it.file.number >= *too_new)
        });
        unused.map(|it| it.file).collect()
    }
}

impl Pin {
    /// Releases the files from `number` on, so that a long backup does not keep the bodies of
    /// messages that are sent and deleted while it runs.
    pub(super) fn limit_to(&self, number: u64) {
        self.state.lock().readers.insert(self.ticket, number);
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        self.state.lock().readers.remove(&self.ticket);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flush_does_not_cover_files_that_are_retired_while_it_runs() {
        let (retention, file) = (Retention::default(), |number| FileId { group: 1, number });
        retention.retire(vec![file(1)]);
        let mark = retention.mark();
        retention.retire(vec![file(2)]);
        assert_eq!(retention.take_unused(), []);
        retention.flushed(mark);
        assert_eq!(retention.take_unused(), [file(1)]);
    }
}
