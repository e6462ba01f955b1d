//! Translates request parameters to AWS JSON without building an intermediate value tree.

use std::collections::BTreeMap;
use std::io::{self, Write};

use serde::{Serialize, Serializer};

use super::layout::Layout;
use super::parameters::{Node, Parameters};

/// Converts the request's parameters to JSON.
///
/// Returns `None` if the JSON would be longer than `bytes_max`. Note that the JSON can be much
/// longer than the original parameters, because escaping a character takes up to six bytes.
///
/// Parameters that `layout` does not describe are left out. This applies to the signature
/// parameters, and to unknown parameters, which AWS ignores as well.
pub fn to_json(layout: &Layout, parameters: &Parameters, bytes_max: usize) -> Option<Vec<u8>> {
    let mut output = Bounded {
        bytes: Vec::with_capacity(256),
        bytes_max,
    };
    serde_json::to_writer(&mut output, &Translated(layout, parameters.root())).ok()?;
    Some(output.bytes)
}

struct Translated<'a>(&'a Layout, Node<'a>);

impl Serialize for Translated<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Translated(layout, node) = *self;
        match layout {
            Layout::Scalar | Layout::Plain => {
                serializer.serialize_str(node.value.unwrap_or_default())
            }
            Layout::Structure(members) => {
                serializer.collect_map(members.iter().filter_map(|member| {
                    let given = node.part(member.wire_name());
                    let given = given.or_else(|| node.part(member.legacy_name()))?;
                    Some((member.name, Translated(member.layout, given)))
                }))
            }
            Layout::List { element, .. } => {
                let elements = node.elements().into_iter();
                serializer.collect_seq(elements.map(|given| Translated(element, given)))
            }
            Layout::Map {
                key_name,
                value_name,
                value,
                ..
            } => {
                let entries = node.elements().into_iter().filter_map(|entry| {
                    // If an entry has no key, use an empty string so that validation rejects the
                    // entry later.
                    let key = entry.text(key_name).or(entry.has_parts().then_some(""))?;
                    Some((
                        key,
                        Translated(value, entry.part(value_name).unwrap_or_default()),
                    ))
                });
                serializer.collect_map(entries.collect::<BTreeMap<_, _>>())
            }
        }
    }
}

struct Bounded {
    bytes: Vec<u8>,
    bytes_max: usize,
}

impl Write for Bounded {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.bytes.len() + bytes.len() > self.bytes_max {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        self.bytes.extend_from_slice(bytes);
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
