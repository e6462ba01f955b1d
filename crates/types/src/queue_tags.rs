use std::collections::BTreeMap;

/// A queue's tags, as a map from key to value. Only the tags of
/// [controls](crate::controls) affect how messages are delivered.
pub type QueueTags = BTreeMap<String, String>;
