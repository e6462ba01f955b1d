//! Moves the bodies among the rows of an incoming snapshot to files.

use std::collections::VecDeque;
use std::iter::Peekable;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use squorum_store::{StoreError, body_owner};

use super::Bodies;
use super::format::group_of;
use super::writer::{BODY_BYTES_MIN, FILE_BYTES, FILE_BYTES_MIN, NewFiles};

type Row = Result<(Bytes, Bytes), StoreError>;

/// Yields the same rows as its source, with references in place of the bodies.
pub(crate) struct IncomingRows<'a, I: Iterator<Item = Row>> {
    bodies: &'a Bodies,
    source: Peekable<I>,
    ready: VecDeque<(Bytes, Bytes)>,
    new: &'a mut NewFiles,
}

impl<'a, I: Iterator<Item = Row>> IncomingRows<'a, I> {
    pub(crate) fn new(bodies: &'a Bodies, source: I, new: &'a mut NewFiles) -> Self {
        IncomingRows {
            bodies,
            source: source.peekable(),
            ready: VecDeque::new(),
            new,
        }
    }

    /// Reads one file's worth of the messages of `group`.
    fn read_messages(&mut self, group: u32) -> Result<(), StoreError> {
        let (mut rows, mut bytes) = (Vec::new(), 0);
        while bytes < FILE_BYTES
            && let Some(Ok(row)) = self
                .source
                .next_if(|row| group_of_message(row) == Some(group))
        {
            bytes += row.0.len() + row.1.len();
            rows.push(row);
        }
        let is_body = |value: &Bytes| value.len() >= BODY_BYTES_MIN;
        let bodies = rows.iter().filter(|(_, value)| is_body(value));
        let bodies = Vec::from_iter(bodies.map(|(key, value)| (&key[..], &value[..])));
        if bodies.iter().map(|(_, value)| value.len()).sum::<usize>() >= FILE_BYTES_MIN {
            let mut references = Vec::with_capacity(bodies.len());
            let put = |_: &[u8], value: &[u8]| references.push(Bytes::copy_from_slice(value));
            self.bodies.write_file(&bodies, self.new, put)?;
            let values = rows.iter_mut().map(|(_, value)| value);
            for (value, reference) in values.filter(|value| is_body(value)).zip(references) {
                *value = reference;
            }
        }
        self.ready = rows.into();
        Ok(())
    }
}

impl<I: Iterator<Item = Row>> Iterator for IncomingRows<'_, I> {
    type Item = Row;

    fn next(&mut self) -> Option<Row> {
        if self.ready.is_empty()
            && self.bodies.is_enabled.load(Ordering::Relaxed)
            && let Some(group) = self.source.peek().and_then(group_of_message)
            && let Err(error) = self.read_messages(group)
        {
            return Some(Err(error));
        }
        let ready = self.ready.pop_front().map(Ok);
        ready.or_else(|| self.source.next())
    }
}

fn group_of_message(row: &Row) -> Option<u32> {
    let (key, _) = row.as_ref().ok()?;
    body_owner(key).map(group_of)
}
