use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;

use bytes::Bytes;

/// Maximum length of a key that is stored inline. All message keys fit, except for those that
/// contain a long message group ID.
const INLINE_BYTES: usize = 48;

/// The key of a row. Short keys are stored inline, which avoids an allocation and a pointer
/// dereference on each comparison.
#[derive(Clone, PartialEq, Eq)]
pub struct Key(Form);

#[derive(Clone, PartialEq, Eq)]
enum Form {
    /// An inline key, padded with zeros, and its length.
    Short([u8; INLINE_BYTES], u8),
    /// A heap-allocated key that is longer than [`INLINE_BYTES`].
    Long(Box<[u8]>),
}

impl Key {
    /// Returns this key with `part` appended.
    #[inline(always)]
    pub fn with(mut self, part: impl AsRef<[u8]>) -> Key {
        let part = part.as_ref();
        if let Form::Short(bytes, length) = &mut self.0
            && let Some(target) = bytes[usize::from(*length)..].get_mut(..part.len())
        {
            target.copy_from_slice(part);
            *length += part.len() as u8;
            return self;
        }
        self.long_with(part)
    }

    #[cold]
    fn long_with(self, part: &[u8]) -> Key {
        Key(Form::Long([&self[..], part].concat().into()))
    }
}

impl Deref for Key {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match &self.0 {
            Form::Short(bytes, length) => &bytes[..usize::from(*length)],
            Form::Long(bytes) => bytes,
        }
    }
}

impl Borrow<[u8]> for Key {
    #[inline]
    fn borrow(&self) -> &[u8] {
        self
    }
}

impl Hash for Key {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self[..].hash(hasher);
    }
}

impl<T: AsRef<[u8]>> From<T> for Key {
    #[inline]
    fn from(bytes: T) -> Key {
        Key(Form::Short([0; INLINE_BYTES], 0)).with(bytes)
    }
}

impl From<Key> for Bytes {
    fn from(key: Key) -> Bytes {
        Bytes::copy_from_slice(&key)
    }
}

/// Keys are ordered lexicographically. Inline keys are compared eight bytes at a time, which is
/// cheaper than calling `memcmp` for such short inputs.
impl Ord for Key {
    #[inline]
    fn cmp(&self, other: &Key) -> Ordering {
        let (Form::Short(one, length), Form::Short(two, other_length)) = (&self.0, &other.0) else {
            return self[..].cmp(other);
        };
        for (word, other_word) in one.as_chunks::<8>().0.iter().zip(two.as_chunks::<8>().0) {
            if word != other_word {
                return u64::from_be_bytes(*word).cmp(&u64::from_be_bytes(*other_word));
            }
        }
        length.cmp(other_length)
    }
}

impl PartialOrd for Key {
    #[inline]
    fn partial_cmp(&self, other: &Key) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "b\"{}\"", self.escape_ascii())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squorum_types::Random;

    #[test]
    fn keys_sort_as_their_bytes_do() {
        let mut random = Random::new(1);
        // Use mostly zero bytes, so that keys share long prefixes or differ only in length.
        let mut bytes = || -> Vec<u8> {
            let length = random.below(2 * INLINE_BYTES as u64);
            let byte = |_| u8::from(random.once_in(30)) * random.next_u64() as u8;
            (0..length).map(byte).collect()
        };
        for _ in 0..100_000 {
            let (one, other) = (bytes(), bytes());
            assert_eq!(Key::from(&one).cmp(&Key::from(&other)), one.cmp(&other));
            assert_eq!(Key::from(&one).with(&other)[..], [one, other].concat());
        }
    }
}
