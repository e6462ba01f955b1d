use std::fmt;
use std::marker::PhantomData;

use serde::de::{self, Deserialize, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Serialize, Serializer};

use super::element::Element;
use super::{ELEMENTS_MAX, MAP_UNEXPECTED};

/// A list that stores at most `CAPACITY` elements. Any further elements are counted and then
/// discarded.
#[derive(Clone, Debug)]
pub(crate) struct List<T, const CAPACITY: usize = ELEMENTS_MAX> {
    pub(crate) items: Vec<T>,
    /// The number of elements in the request, including those that were not stored.
    pub(crate) total: usize,
}

impl<T, const CAPACITY: usize> List<T, CAPACITY> {
    pub(crate) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }
}

impl<T, const CAPACITY: usize> Default for List<T, CAPACITY> {
    fn default() -> Self {
        List {
            items: Vec::new(),
            total: 0,
        }
    }
}

impl<T, const CAPACITY: usize> From<Vec<T>> for List<T, CAPACITY> {
    fn from(items: Vec<T>) -> Self {
        let total = items.len();
        List { items, total }
    }
}

impl<T: Serialize, const CAPACITY: usize> Serialize for List<T, CAPACITY> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(&self.items)
    }
}

impl<'de, T: Deserialize<'de>, const CAPACITY: usize> Deserialize<'de> for List<T, CAPACITY> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ListVisitor(PhantomData))
    }
}

struct ListVisitor<T, const CAPACITY: usize>(PhantomData<T>);

impl<'de, T: Deserialize<'de>, const CAPACITY: usize> Visitor<'de> for ListVisitor<T, CAPACITY> {
    type Value = List<T, CAPACITY>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Self::Value, A::Error> {
        let mut list = List::default();
        while list.items.len() < CAPACITY {
            match elements.next_element()? {
                Some(Element(item)) => list.items.push(item),
                None => break,
            }
        }
        list.total = list.items.len();
        while elements.next_element::<IgnoredAny>()?.is_some() {
            list.total += 1;
        }
        Ok(list)
    }

    fn visit_map<A: MapAccess<'de>>(self, _: A) -> Result<Self::Value, A::Error> {
        Err(de::Error::custom(MAP_UNEXPECTED))
    }

    fn visit_str<E: de::Error>(self, _: &str) -> Result<Self::Value, E> {
        Err(E::custom("Expected list or null"))
    }
}
