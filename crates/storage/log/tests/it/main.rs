//! Integration tests for the log's public API, using real files, real threads and injected faults.

#![allow(clippy::unwrap_used)]

mod damage;
mod faults;
mod full_disk;
mod golden;
mod real_files;
mod support;
