use std::collections::BTreeMap;

use squorum_meta::MEMBERS_MAX;
use squorum_types::NodeId;

use super::decide::SeedReply;
use super::introduction::Introduction;

/// Returns a description of the first mismatch that prevents the seeds from forming a cluster. All
/// seeds must have responded.
pub(super) fn disagreement(own: &Introduction, replies: &[SeedReply]) -> Option<String> {
    let mut nodes: BTreeMap<NodeId, &str> = BTreeMap::new();
    for reply in replies {
        let Ok(seed) = &reply.introduction else {
            continue;
        };
        let address = &reply.address;
        if let Some(first) = nodes.insert(seed.node, address) {
            return Some(format!(
                "seeds {first} and {address} refer to the same node ({})",
                seed.node
            ));
        }
        if seed.seeds != own.seeds {
            return Some(format!(
                "the seed lists differ: seed {address} has {}, but this node has {}",
                seed.seeds, own.seeds
            ));
        }
        if seed.shard_count != own.shard_count {
            return Some(format!(
                "seed {address} is configured for {} shards, but this node is configured \
                 for {}",
                seed.shard_count, own.shard_count
            ));
        }
        if seed.replication_factor != own.replication_factor {
            return Some(format!(
                "seed {address} has replication factor {}, but this node has {}; use the \
                 same --replication-factor on all seeds",
                seed.replication_factor.get(),
                own.replication_factor.get()
            ));
        }
        if seed.limits != own.limits {
            return Some(format!(
                "seed {address} allows round trips of {} ms, but this node allows {} ms; use the \
                 same --max-round-trip-ms on all seeds",
                seed.limits.max_round_trip_ms(),
                own.limits.max_round_trip_ms()
            ));
        }
        if seed.root_keys_digest != own.root_keys_digest {
            return Some(format!(
                "seed {address} and this node have different root credentials; use the \
                 same --root-credentials-file on all seeds"
            ));
        }
        if seed.feature_level != own.feature_level {
            return Some(format!(
                "seed {address} supports feature level {}, but this node supports {}; all \
                 seeds must run the same version to bootstrap a cluster",
                seed.feature_level, own.feature_level
            ));
        }
    }
    if !replies.is_empty() && !nodes.contains_key(&own.node) {
        return Some(format!(
            "the seed list ({}) does not include this node; add this node's address to the \
             seeds",
            own.seeds
        ));
    }
    let count = own.seeds.addresses().len();
    (count > MEMBERS_MAX).then(|| {
        format!("there are {count} seeds, but a cluster can have at most {MEMBERS_MAX} members")
    })
}
