#![allow(clippy::unwrap_used)]

mod directed;
mod model;
mod over_network;

use bytes::Bytes;
use squorum_meta::ReplicationFactor;
use squorum_types::{FEATURE_LEVEL, NodeId};

use super::Introduction;
use crate::Seeds;

const ADDRESSES: [&str; 5] = ["a:9326", "b:9326", "c:9326", "d:9326", "e:9326"];

fn empty(node: u64, seed_count: usize) -> Introduction {
    Introduction {
        limits: Default::default(),
        node: NodeId(node),
        address: None,
        seeds: Seeds::new(&ADDRESSES[..seed_count]),
        shard_count: 8,
        replication_factor: ReplicationFactor::Three,
        zone: String::new(),
        name: String::new(),
        feature_level: FEATURE_LEVEL,
        record: None,
        replaces: None,
        root_keys_digest: Bytes::new(),
    }
}
