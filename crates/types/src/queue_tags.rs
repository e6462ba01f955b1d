use std::collections::BTreeMap;

/// A queue's tags, as a map from key to value. Tags do not affect how messages are delivered.
pub type QueueTags = BTreeMap<String, String>;
