use bytes::Bytes;

use crate::Key;

/// A modification of a single row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    Put(Bytes),
    /// Writes a row that is known not to exist yet. If the row is deleted again while this change
    /// is still pending, the two changes cancel out and nothing has to be written.
    Insert(Bytes),
    Delete,
}

impl Change {
    /// Returns the row's new value, or `None` for a delete.
    #[inline]
    pub fn value(&self) -> Option<&Bytes> {
        match self {
            Self::Put(value) | Self::Insert(value) => Some(value),
            Self::Delete => None,
        }
    }

    /// Returns the size of the new value in bytes.
    #[inline]
    pub fn bytes(&self) -> usize {
        self.value().map_or(0, Bytes::len)
    }
}

/// A key and the change to apply to it.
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

    /// Returns the combined size of the key and the value in bytes.
    pub fn bytes(&self) -> usize {
        self.key.len() + self.change.bytes()
    }
}

/// A sequence of writes that is applied atomically. If a key is written more than once, the last
/// write wins.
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

    /// Returns the total size of all keys and values in bytes.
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
