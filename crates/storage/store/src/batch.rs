use bytes::Bytes;

use crate::Key;

/// What happens to a row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    Put(Bytes),
    /// A put of a row that is not there. A later delete cancels it, and nothing is written at all.
    Insert(Bytes),
    Delete,
}

impl Change {
    /// The row's value afterwards.
    #[inline]
    pub fn value(&self) -> Option<&Bytes> {
        match self {
            Self::Put(value) | Self::Insert(value) => Some(value),
            Self::Delete => None,
        }
    }

    /// Bytes of the value.
    #[inline]
    pub fn bytes(&self) -> usize {
        self.value().map_or(0, Bytes::len)
    }
}

/// One change to an ordered map.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Write {
    pub key: Key,
    pub change: Change,
}

impl Write {
    pub fn new(key: impl Into<Key>, change: Change) -> Write {
        let key = key.into();
        Write { key, change }
    }

    /// Bytes of key and value.
    pub fn bytes(&self) -> usize {
        self.key.len() + self.change.bytes()
    }
}

/// Changes that are applied together: all of them or none. In order: of two writes to one key the
/// later wins.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WriteBatch {
    writes: Vec<Write>,
    bytes: usize,
}

impl WriteBatch {
    pub fn new() -> Self {
        Self::default()
    }

    pub fn with_capacity(writes: usize) -> Self {
        Self {
            writes: Vec::with_capacity(writes),
            bytes: 0,
        }
    }

    pub fn put(&mut self, key: impl Into<Key>, value: impl Into<Bytes>) {
        self.push(Write::new(key, Change::Put(value.into())));
    }

    pub fn delete(&mut self, key: impl Into<Key>) {
        self.push(Write::new(key, Change::Delete));
    }

    pub fn push(&mut self, write: Write) {
        self.bytes += write.bytes();
        self.writes.push(write);
    }

    pub fn writes(&self) -> &[Write] {
        &self.writes
    }

    pub fn len(&self) -> usize {
        self.writes.len()
    }

    pub fn is_empty(&self) -> bool {
        self.writes.is_empty()
    }

    /// Bytes of all keys and values.
    pub fn bytes(&self) -> usize {
        self.bytes
    }
}

impl IntoIterator for WriteBatch {
    type Item = Write;
    type IntoIter = std::vec::IntoIter<Write>;

    fn into_iter(self) -> Self::IntoIter {
        self.writes.into_iter()
    }
}

impl Extend<Write> for WriteBatch {
    fn extend<I: IntoIterator<Item = Write>>(&mut self, writes: I) {
        for write in writes {
            self.push(write);
        }
    }
}
