//! The evaluation of policies, by what front ends see of it.
#![allow(clippy::unwrap_used)]

mod budget;
mod cases;
mod cost;
mod documents;
mod generator;
mod naive;
mod notation;
mod random;
