use std::collections::BTreeSet;

use squorum_backup::{Digest, FormatError, Group, Manifest, chunk, manifest};

use crate::support::{Cluster, START_MS};

fn with_backlog(count: usize) -> Cluster {
    let mut cluster = Cluster::new(1, START_MS);
    cluster.create_queue("jobs");
    cluster.configure(1, 1, Default::default());
    let bodies = Vec::from_iter((0..count).map(|number| format!("{number:32000}")));
    for batch in bodies.chunks(10) {
        cluster.send(1, 1, batch);
    }
    cluster
}

#[test]
fn a_change_at_either_end_of_a_backlog_leaves_the_other_chunks_unchanged() {
    let digests = |cluster: &Cluster| {
        let messages = cluster
            .pieces(2)
            .into_iter()
            .filter(|piece| piece.messages > 0);
        BTreeSet::from_iter(messages.map(|piece| Digest::of(&piece.contents)))
    };
    let mut cluster = with_backlog(500);
    let before = digests(&cluster);
    let received = cluster.receive(1, 1, 3);
    cluster.delete(1, 1, &received);
    cluster.send(1, 1, &["new"]);
    assert!(before.len() >= 10, "{}", before.len());
    assert_eq!(digests(&cluster).difference(&before).count(), 2);
    let pieces = cluster.pieces(2);
    assert_eq!(pieces.iter().map(|piece| piece.messages).sum::<u32>(), 498);
    assert!(
        pieces
            .iter()
            .all(|it| it.contents.len() <= chunk::BYTES_MAX)
    );
}

#[test]
fn verification_notices_missing_messages() {
    let cluster = with_backlog(100);
    assert_eq!(
        cluster.verify(|_| true).unwrap().queue_counts()[0].visible,
        100
    );
    let lost = cluster
        .pieces(2)
        .into_iter()
        .find(|it| it.messages > 0)
        .unwrap();
    let error = cluster
        .verify(|piece| piece.start != lost.start)
        .unwrap_err();
    let expected = format!(
        "has {} messages (0 in flight) instead of 100",
        100 - lost.messages
    );
    assert!(error.to_string().contains(&expected), "{error}");
}

#[test]
fn a_manifest_with_any_flipped_bit_or_missing_byte_is_rejected() {
    let original = Manifest {
        groups: vec![Group::default(); 2],
        master_keys: vec!["key/00000000".to_owned()],
        ..Manifest::default()
    };
    let file = manifest::encode(&original);
    assert_eq!(manifest::decode(&file), Ok(original));
    for bit in 0..file.len() * 8 {
        let mut damaged = file.to_vec();
        damaged[bit / 8] ^= 1 << (bit % 8);
        assert!(manifest::decode(&damaged).is_err(), "bit {bit}");
        assert!(
            manifest::decode(&file[..bit / 8]).is_err(),
            "length {}",
            bit / 8
        );
    }
}

#[test]
fn a_manifest_in_a_newer_format_is_reported_as_such() {
    let mut file = b"SQBACKUP\0\0\0\x02anything".to_vec();
    file.extend(Digest::of(&file).0);
    assert_eq!(manifest::decode(&file), Err(FormatError::NewerFormat(2)));
}

#[test]
fn a_backup_that_is_too_large_to_restore_is_detected() {
    let with_metadata = |chunks| {
        let chunk = squorum_backup::ChunkReference {
            bytes: 1 << 20,
            ..Default::default()
        };
        let group = squorum_backup::Group {
            position: None,
            chunks: vec![chunk; chunks],
        };
        Manifest {
            groups: vec![group],
            ..Default::default()
        }
    };
    assert!(manifest::check_size(&with_metadata(512), manifest::BYTES_MAX).is_ok());
    assert!(manifest::check_size(&with_metadata(513), 0).is_err());
    assert!(manifest::check_size(&with_metadata(1), manifest::BYTES_MAX + 1).is_err());
}
