#![allow(clippy::unwrap_used)]

mod cluster;
mod directed;
mod random;
