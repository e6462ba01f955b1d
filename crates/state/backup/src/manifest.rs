//! Encodes and decodes manifest files.
//!
//! | Bytes | Contents |
//! |---|---|
//! | 8 | `SQBACKUP` |
//! | 4 | The format version, big-endian |
//! | Variable | A `Manifest` message |
//! | 32 | The SHA-256 digest of everything before it |

use bytes::Bytes;
use prost::Message;
use squorum_meta::command::RESTORED_BYTES_MAX;
use squorum_proto::backup::{ChunkReference, Manifest};
use squorum_types::{FEATURE_LEVEL, GroupId};

use crate::{Digest, FormatError, chunk, fields};

const MAGIC: &[u8; 8] = b"SQBACKUP";
/// The version of the format of manifests and chunks.
const FORMAT: u32 = 1;
/// Maximum size of a manifest, which is enough for a backup of several terabytes.
pub const BYTES_MAX: usize = 256 << 20;
/// Lower bound on the encoded size of a chunk reference, a queue or a damaged message.
const ENTRY_BYTES_MIN: usize = 16;
/// Maximum number of shorter fields, which describe the groups and the keys.
const SHORT_FIELDS_MAX: usize = 32 * 1024;
const GROUPS_TAG: u32 = 6;

pub fn encode(manifest: &Manifest) -> Bytes {
    let mut file = [&MAGIC[..], &FORMAT.to_be_bytes(), &manifest.encode_to_vec()].concat();
    file.extend(Digest::of(&file).0);
    file.into()
}

pub fn decode(file: &[u8]) -> Result<Manifest, FormatError> {
    if !file.starts_with(MAGIC) {
        return Err(FormatError::NotAManifest);
    }
    let (contents, digest) = file.split_last_chunk().ok_or(FormatError::Checksum)?;
    if Digest::of(contents) != Digest(*digest) {
        return Err(FormatError::Checksum);
    }
    let body = contents
        .get(MAGIC.len()..)
        .and_then(<[u8]>::split_first_chunk);
    let (format, body) = body.ok_or(FormatError::NotAManifest)?;
    let format = u32::from_be_bytes(*format);
    if format != FORMAT {
        return Err(FormatError::NewerFormat(format));
    }
    let fields_max = SHORT_FIELDS_MAX + body.len() / ENTRY_BYTES_MIN;
    if fields::count(body, Some(GROUPS_TAG), fields_max) > fields_max {
        let reason = "it has too many entries for its size";
        return Err(FormatError::Invalid(reason.to_owned()));
    }
    let manifest = Manifest::decode(body).map_err(|it| FormatError::Invalid(it.to_string()))?;
    let is_valid =
        |it: &ChunkReference| it.digest.len() == 32 && it.bytes <= chunk::BYTES_MAX as u64;
    let has_shards = (2..=usize::from(u16::MAX)).contains(&manifest.groups.len());
    if !has_shards || !chunks(&manifest).all(|(_, chunk)| is_valid(chunk)) {
        return Err(FormatError::Invalid(
            "its list of chunks is malformed".to_owned(),
        ));
    }
    Ok(manifest)
}

/// Checks that this version of Squorum understands the backup's rows.
pub fn check_feature_level(manifest: &Manifest) -> Result<(), FormatError> {
    match manifest.feature_level {
        ..=FEATURE_LEVEL => Ok(()),
        level => Err(FormatError::NewerFeatureLevel(level)),
    }
}

/// Checks that a backup whose manifest file has `file_bytes` bytes is small enough to be restored.
pub fn check_size(manifest: &Manifest, file_bytes: usize) -> Result<(), FormatError> {
    let metadata = chunks(manifest).filter(|(group, _)| *group == GroupId::META);
    let metadata_bytes = metadata.map(|(_, chunk)| chunk.bytes).sum();
    let limits = [
        ("manifest", file_bytes as u64, BYTES_MAX as u64),
        ("metadata", metadata_bytes, RESTORED_BYTES_MAX),
    ];
    match limits.into_iter().find(|(_, bytes, limit)| bytes > limit) {
        Some((part, _, limit)) => Err(FormatError::Invalid(format!(
            "the backup could not be restored, because its {part} exceeds the limit of {} MiB",
            limit >> 20
        ))),
        None => Ok(()),
    }
}

/// Returns every chunk of a backup, in order, together with its group.
pub fn chunks(manifest: &Manifest) -> impl Iterator<Item = (GroupId, &ChunkReference)> {
    let groups = (0..).map(GroupId).zip(&manifest.groups);
    groups.flat_map(|(id, group)| group.chunks.iter().map(move |chunk| (id, chunk)))
}

/// Returns the total size of a backup's chunks.
pub fn bytes(manifest: &Manifest) -> u64 {
    chunks(manifest).map(|(_, chunk)| chunk.bytes).sum()
}

/// Returns the number of messages in a backup's queues.
pub fn messages(manifest: &Manifest) -> u64 {
    let queues = manifest.queues.iter();
    queues
        .map(|it| it.visible + it.in_flight + it.delayed)
        .sum()
}

/// Returns the number of messages whose bodies are missing from a backup.
pub fn stubs(manifest: &Manifest) -> u64 {
    chunks(manifest)
        .map(|(_, chunk)| u64::from(chunk.stubs))
        .sum()
}
