//! `squorum backup`.
