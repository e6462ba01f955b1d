use squorum_proto::topic::NotificationAttribute;

use super::numeric::NumberKey;
use crate::json::Document;

/// The part of a message that filter policies are evaluated against.
#[derive(Clone, Debug)]
pub struct Filterable(pub(super) Content);

#[derive(Clone, Debug)]
pub(super) enum Content {
    /// There is nothing to filter on, so no policy matches. Either the body is not a JSON object,
    /// or the message has no attributes that can be filtered.
    Nothing,
    Body(Document<'static>),
    Attributes(Vec<(String, Attribute)>),
}

#[derive(Clone, Debug)]
pub(super) enum Attribute {
    String(String),
    Number(NumberKey),
    Array(Document<'static>),
}

impl Filterable {
    pub fn from_body(body: &[u8]) -> Filterable {
        let text = std::str::from_utf8(body).ok();
        let document = text.and_then(|text| Document::parse(text.to_owned()));
        let object = document.filter(|document| document.root().is_object());
        Filterable(object.map_or(Content::Nothing, Content::Body))
    }

    /// Discards the parts of a body that no policy tests, and returns the size of the rest in bytes.
    pub fn retain(&mut self, is_tested: impl Fn(&str) -> bool) -> usize {
        let Content::Body(document) = &mut self.0 else {
            return 0;
        };
        // A key of the message can contain dots, and then spans several parts of a path.
        document.retain(&|key| is_tested(key.split('.').next().unwrap_or(key)))
    }

    /// Prepares message attributes for filtering. The attribute names must be unique.
    pub fn from_attributes(attributes: &[NotificationAttribute]) -> Filterable {
        let member = |it: &NotificationAttribute| Some((it.name.clone(), value_of(it)?));
        let members: Vec<_> = attributes.iter().filter_map(member).collect();
        Filterable(match members.is_empty() {
            true => Content::Nothing,
            false => Content::Attributes(members),
        })
    }
}

/// Converts an attribute to a value that a filter can test. Returns `None` for binary attributes,
/// and for a `String.Array` attribute that does not contain a valid JSON array.
fn value_of(attribute: &NotificationAttribute) -> Option<Attribute> {
    let text = attribute.value.as_str();
    match attribute.data_type.as_str() {
        "String.Array" => {
            let array = Document::parse(text.to_owned()).filter(|it| it.root().is_array());
            array.map(Attribute::Array)
        }
        kind if kind.starts_with("String") => Some(Attribute::String(text.to_owned())),
        kind if kind.starts_with("Number") => Some(Attribute::Number(NumberKey::of(text))),
        _ => None,
    }
}
