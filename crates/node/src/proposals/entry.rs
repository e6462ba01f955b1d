//! Encodes log entries.
//!
//! Commands arrive from local or remote gateways already encoded, each in its own buffer. They are
//! copied directly into the buffer that is written to the log.

use bytes::BufMut;
use prost::Message;
use prost::encoding::{WireType, encode_key, encode_varint, encoded_len_varint, key_len};
use squorum_cluster::Stamp;
use squorum_consensus::EntryBuffer;
use squorum_proto::queue::{Entry, SessionBatch};

use super::batch::Batch;

/// Approximate limit on the total size of the commands in an entry. A batch that exceeds the limit
/// gets an entry of its own.
///
/// Receives and deletes wait for the entries that are in flight. With a higher limit, the largest
/// messages would share entries, and consumers would fall behind producers.
pub(crate) const ENTRY_BYTES_MAX: usize = 512 * 1024;
pub(crate) const ENTRY_COMMANDS_MAX: usize = 1024;
/// Field numbers in `queue.proto`.
const ENTRY_BATCHES: u32 = 3;
const BATCH_COMMANDS: u32 = 4;

pub(crate) fn encode(
    batches: &[Batch],
    stamp: Stamp,
    first_stamp: bool,
    move_bytes_max: Option<u32>,
) -> EntryBuffer {
    let entry_head = Entry {
        now_ms: stamp.now.0,
        first_stamp,
        wall_ahead_ms: stamp.wall_ahead_ms,
        clock_restore: stamp.clock_restore,
        move_bytes_max,
        batches: Vec::new(),
    };
    let heads = batches.iter().map(batch_head).collect::<Vec<_>>();
    let lengths = heads.iter().zip(batches).map(|(head, batch)| {
        let commands = batch.commands.iter().map(|command| command.len());
        let commands = commands.map(|length| delimited_len(BATCH_COMMANDS, length));
        head.encoded_len() + commands.sum::<usize>()
    });
    let lengths = lengths.collect::<Vec<_>>();
    let fields = lengths.iter();
    let fields = fields.map(|length| delimited_len(ENTRY_BATCHES, *length));
    let total = entry_head.encoded_len() + fields.sum::<usize>();

    let mut buffer = EntryBuffer::with_capacity(total);
    let infallible = "encoding into a growable buffer cannot fail";
    entry_head.encode(&mut *buffer).expect(infallible);
    for ((head, length), batch) in heads.iter().zip(lengths).zip(batches) {
        encode_key(ENTRY_BATCHES, WireType::LengthDelimited, &mut *buffer);
        encode_varint(length as u64, &mut *buffer);
        head.encode(&mut *buffer).expect(infallible);
        for command in &batch.commands {
            encode_key(BATCH_COMMANDS, WireType::LengthDelimited, &mut *buffer);
            encode_varint(command.len() as u64, &mut *buffer);
            buffer.put_slice(command);
        }
    }
    buffer
}

/// Returns a copy of the batch without its commands.
fn batch_head(batch: &Batch) -> SessionBatch {
    SessionBatch {
        session: batch.session,
        acknowledged_below: batch.acknowledged_below,
        acknowledged: batch.acknowledged.clone(),
        commands: Vec::new(),
    }
}

/// Returns the encoded size of a length-delimited field with a payload of `length` bytes.
fn delimited_len(field: u32, length: usize) -> usize {
    key_len(field) + encoded_len_varint(length as u64) + length
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use squorum_proto::queue::command::Operation;
    use squorum_proto::queue::{Command, NumberRange, Purge, Release};
    use squorum_types::Timestamp;

    use super::*;

    fn batch(session: u64, ranges: Vec<NumberRange>) -> SessionBatch {
        let purge = Operation::Purge(Purge {
            queue: 1,
            purge_id: 2,
        });
        let release = Operation::Release(Release {
            receive_number: 300,
        });
        let command = |number, operation| Command {
            number,
            operation: Some(operation),
            restore_number: 0,
        };
        SessionBatch {
            session,
            acknowledged_below: 1,
            acknowledged: ranges,
            commands: vec![command(5, purge), command(6, release)],
        }
    }

    #[test]
    fn encoding_matches_the_generated_protobuf_code() {
        let ranges = vec![NumberRange { first: 2, last: 3 }];
        let batches = vec![batch(9, ranges), batch(10, Vec::new())];
        let encoded = |command: &Command| command.encode_to_vec().into();
        let submitted = batches.iter().map(|batch| Batch {
            session: batch.session,
            acknowledged_below: batch.acknowledged_below,
            acknowledged: batch.acknowledged.clone(),
            commands: batch.commands.iter().map(encoded).collect(),
            ..Batch::default()
        });
        let stamp = Stamp {
            now: Timestamp(77),
            wall_ahead_ms: -3_600_000,
            clock_restore: 0,
        };
        let buffer = encode(&submitted.collect::<Vec<_>>(), stamp, true, Some(0));
        let expected = Entry {
            now_ms: 77,
            first_stamp: true,
            wall_ahead_ms: -3_600_000,
            batches,
            clock_restore: 0,
            move_bytes_max: Some(0),
        };
        assert_eq!(Entry::decode(&buffer[..]).unwrap(), expected);
        assert_eq!(buffer.len(), expected.encoded_len());
    }
}
