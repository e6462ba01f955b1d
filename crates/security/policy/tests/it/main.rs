//! Tests policy evaluation through the crate's public API.
#![allow(clippy::unwrap_used)]

mod budget;
mod cases;
mod documents;
mod generator;
mod naive;
mod notation;
mod random;
mod web_subjects;
