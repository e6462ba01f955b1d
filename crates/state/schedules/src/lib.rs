//! Schedules of the EventBridge Scheduler API. This crate performs no I/O.
