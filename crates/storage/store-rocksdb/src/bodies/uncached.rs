//! Reads bodies from the disk for a scrub.
//!
//! Every read costs an I/O operation, and nothing caches it. Neighboring bodies are therefore read
//! together, and nothing is read ahead.

use bytes::Bytes;
use squorum_store::StoreError;

use super::Bodies;
use super::format::Reference;

/// Maximum size of the deleted bodies between two bodies that are read together.
const GAP_BYTES_MAX: u64 = 4096;

impl Bodies {
    /// Returns the verified body for each reference, in the same order.
    pub(crate) fn read_uncached(&self, references: &[Reference]) -> Vec<Result<Bytes, StoreError>> {
        let runs = references.chunk_by(are_neighbors);
        runs.flat_map(|run| self.read_run(run)).collect()
    }

    fn read_run(&self, run: &[Reference]) -> Vec<Result<Bytes, StoreError>> {
        let (first, last) = (&run[0], &run[run.len() - 1]);
        let length = (last.offset + last.length() - first.offset) as usize;
        let bytes = match self.files.read_uncached(first.file, first.offset, length) {
            Ok(bytes) => Bytes::from(bytes),
            Err(error) if run.len() == 1 => return vec![Err(error)],
            // An unreadable sector must not cost the bodies around it.
            Err(_) => return run.chunks(1).flat_map(|one| self.read_run(one)).collect(),
        };
        let body = |reference: &Reference| {
            let start = ((reference.offset - first.offset) as usize).min(bytes.len());
            self.files.verify(reference, &bytes[start..])?;
            Ok(bytes.slice(start..start + reference.length as usize))
        };
        run.iter().map(body).collect()
    }
}

fn are_neighbors(first: &Reference, second: &Reference) -> bool {
    let gap = second.offset.checked_sub(first.offset + first.length());
    first.file == second.file && gap.is_some_and(|gap| gap <= GAP_BYTES_MAX)
}
