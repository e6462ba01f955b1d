//! Divides a group's rows into chunks.
//!
//! A hash of the keys decides where a chunk ends. Rows that have not changed therefore form the same
//! chunks in the next backup, even if rows before them were added or deleted. A chunk also ends with
//! its table, which separates the frequently changing counters from the messages.

use std::ops::Range;

use bytes::Bytes;
use prost::Message;
use prost::encoding::{WireType, encode_key, encode_varint, encoded_len_varint};
use squorum_proto::backup::{Chunk, ChunkReference, Row};
use squorum_queue::StubRow;
use squorum_queue::backup::is_message_table;
use squorum_store::{Cursor, StoreError, View};
use squorum_types::GroupId;
use twox_hash::XxHash3_64;

use crate::{Digest, FormatError, fields};

/// Upper bound on the size of a chunk. It leaves room for a last row of the largest possible size.
pub const BYTES_MAX: usize = 4 << 20;
/// A chunk ends after the row that makes it this large, regardless of the row's key.
const BYTES_FULL: usize = 2 << 20;
const BYTES_MIN: usize = 256 << 10;
/// The average number of bytes after `BYTES_MIN` until a key ends the chunk.
const BYTES_SPREAD: u64 = 768 << 10;
/// Lower bound on the encoded size of a row, in any table that can have more than `SHORT_ROWS_MAX`
/// rows. The key of such a row contains a 64-bit ID.
const ROW_BYTES_MIN: usize = 12;
const SHORT_ROWS_MAX: usize = 1_024;
/// Length of the group ID at the start of a stored key. Chunks omit it.
const GROUP_BYTES: usize = 4;

/// An encoded chunk and its place in the group.
#[derive(Clone, Debug)]
pub struct Piece {
    /// The first key of the chunk, without the group ID.
    pub start: Bytes,
    pub contents: Bytes,
    pub messages: u32,
    /// The full keys of the rows that hold a stub.
    pub stubs: Vec<Bytes>,
}

impl Piece {
    pub fn reference(&self) -> ChunkReference {
        ChunkReference {
            digest: Digest::of(&self.contents).to_bytes(),
            bytes: self.contents.len() as u64,
            table: self.start.first().copied().unwrap_or(0).into(),
            messages: self.messages,
            stubs: self.stubs.len() as u32,
        }
    }
}

/// Reads the chunk that starts at the first key that is not less than `start`. Returns it together
/// with the value of `start` for the following chunk, or `None` if no rows are left.
pub fn read<V: View>(
    view: &V,
    group: GroupId,
    start: &[u8],
) -> Result<Option<(Piece, Bytes)>, StoreError> {
    let from = [&group.0.to_be_bytes(), start].concat();
    for range in ranges(group) {
        let mut cursor = view.scan(from.as_slice().max(&range.start)..&range.end)?;
        let (mut contents, mut first, mut last) = (Vec::new(), Bytes::new(), Vec::new());
        let (mut rows, mut stubs) = (0, Vec::new());
        while let Some((full_key, value)) = cursor.next()? {
            let key = &full_key[GROUP_BYTES..];
            if first.is_empty() {
                first = Bytes::copy_from_slice(key);
            } else if key[0] != first[0] {
                break;
            }
            let row_bytes = append_row(&mut contents, key, value);
            rows += 1;
            stubs.extend(StubRow::decode(full_key, value).map(|it| it.key().clone()));
            last.clear();
            last.extend_from_slice(key);
            if ends_chunk(key, row_bytes, contents.len()) {
                break;
            }
        }
        if !first.is_empty() {
            last.push(0);
            let has_messages = group != GroupId::META && is_message_table(first[0]);
            let piece = Piece {
                start: first,
                contents: contents.into(),
                messages: if has_messages { rows } else { 0 },
                stubs,
            };
            return Ok(Some((piece, last.into())));
        }
    }
    Ok(None)
}

fn ranges(group: GroupId) -> Vec<Range<Bytes>> {
    match group.shard() {
        Some(shard) => squorum_queue::backup::ranges(shard),
        None => squorum_meta::backup::ranges(),
    }
}

/// The chance that a row ends its chunk is proportional to the row's size, so the average size of a
/// chunk does not depend on the size of the messages.
fn ends_chunk(key: &[u8], row_bytes: usize, chunk_bytes: usize) -> bool {
    let is_boundary = || XxHash3_64::oneshot(key) % BYTES_SPREAD < row_bytes as u64;
    chunk_bytes >= BYTES_FULL || (chunk_bytes >= BYTES_MIN && is_boundary())
}

/// Appends a row to an encoded [`Chunk`] and returns the size of the row. Building a [`Row`] would
/// require another copy of every message.
fn append_row(chunk: &mut Vec<u8>, key: &[u8], value: &[u8]) -> usize {
    let fields = [(1, key), (2, value)];
    let sizes = fields.map(|(_, it)| 1 + encoded_len_varint(it.len() as u64) + it.len());
    let row_bytes = sizes[0] + sizes[1];
    encode_key(1, WireType::LengthDelimited, chunk);
    encode_varint(row_bytes as u64, chunk);
    for (number, bytes) in fields {
        encode_key(number, WireType::LengthDelimited, chunk);
        encode_varint(bytes.len() as u64, chunk);
        chunk.extend_from_slice(bytes);
    }
    row_bytes
}

/// Checks that `contents` is the chunk that `reference` names.
pub fn check(reference: &ChunkReference, contents: &[u8]) -> Result<(), FormatError> {
    match Digest::of(contents) == Digest::of_reference(reference) {
        true => Ok(()),
        false => Err(FormatError::Checksum),
    }
}

/// Decodes the rows of a chunk.
pub fn decode(contents: Bytes) -> Result<Vec<Row>, FormatError> {
    let invalid = |reason| FormatError::Invalid(format!("a chunk cannot be decoded: {reason}"));
    let rows_max = SHORT_ROWS_MAX + contents.len().min(BYTES_FULL) / ROW_BYTES_MIN;
    if contents.len() > BYTES_MAX || fields::count(&contents, None, rows_max) > rows_max {
        let limits = format!("{BYTES_MAX} bytes and {rows_max} rows");
        return Err(invalid(format!("it exceeds the limits of {limits}")));
    }
    let rows = Chunk::decode(contents).map_err(|error| invalid(error.to_string()))?;
    match rows.rows.iter().any(|row| row.key.is_empty()) {
        true => Err(invalid("a row has no key".to_owned())),
        false => Ok(rows.rows),
    }
}

/// Returns the rows of a chunk that hold a stub.
pub fn stubs(group: GroupId, contents: Bytes) -> Result<Vec<StubRow>, FormatError> {
    let full_key = |row: &Row| [&group.0.to_be_bytes(), &row.key[..]].concat();
    let rows = decode(contents)?.into_iter();
    Ok(rows
        .filter_map(|row| StubRow::decode(&full_key(&row), &row.value))
        .collect())
}
