/// Describes how a type from the service model is encoded in the Query protocol.
///
/// The Query protocol flattens lists and maps, which means that each entry becomes a separate
/// request parameter or XML element. Note that the names used for these entries differ from the
/// field names in JSON.
#[derive(Debug)]
pub enum Layout {
    /// A string, a number, a boolean or base64-encoded bytes.
    Scalar,
    Structure(&'static [Member]),
    /// A list, encoded as `name.1`, `name.2` and so on in requests, and as repeated `name` elements
    /// in XML.
    List {
        name: &'static str,
        element: &'static Layout,
    },
    /// A map, encoded as pairs such as `name.1.key_name` and `name.1.value_name`.
    Map {
        name: &'static str,
        key_name: &'static str,
        value_name: &'static str,
        value: &'static Layout,
    },
    /// A value that is encoded with the same structure as in JSON. Members keep their JSON names,
    /// and lists are encoded as `name.member.1`, `name.member.2` and so on.
    Plain,
}

#[derive(Debug)]
pub struct Member {
    /// The member's name in the service model and in JSON.
    pub name: &'static str,
    pub layout: &'static Layout,
}

impl Member {
    /// Returns the alternative parameter name that some older SDKs and API gateways send. This is
    /// the JSON name with its first letter capitalized.
    pub(super) fn legacy_name(&self) -> &'static str {
        match self.name {
            "tags" => "Tags",
            name => name,
        }
    }

    /// Returns the member's name in the Query protocol.
    pub(super) fn wire_name(&self) -> &'static str {
        match self.layout {
            Layout::List { name, .. } | Layout::Map { name, .. } => name,
            Layout::Scalar | Layout::Structure(_) | Layout::Plain => self.name,
        }
    }
}
