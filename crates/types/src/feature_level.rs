/// What this program knows of how the cluster replicates. Rises with every release that changes what
/// applying an entry does, what entries hold, or what is written to disk:
///
/// 1. Everything of the first release.
/// 2. Shards have a level of their own; meta knows the attempts of clients' calls.
/// 3. Meta keeps users, roles, access keys and policies.
/// 4. Shards fan out what topics are told.
/// 5. Messages get new identifiers when they move between queues, shards defer messages that cannot be
///    decrypted, and meta stores the members' names.
/// 6. Queues store the principals that their policies name, move tasks store the destinations that
///    their creators may send to, and sessions carry tags and a source identity. The cluster's signing
///    keys can be rotated, secrets record whether they were always encrypted, and new FIFO queues and
///    topics use keyed deduplication digests.
///
/// A program knows its own level and all below. How they are switched on, and how to ask: `FeatureLevel`
/// of `squorum-meta`.
pub const FEATURE_LEVEL: u32 = 6;

/// The level that introduces stored authorization decisions and session tags.
pub const AUTHORIZATION_LEVEL: u32 = 6;
