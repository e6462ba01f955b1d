//! A parsed document that remembers the line of each value.

use serde_json::Value;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{Mistake, syntax};

#[derive(Debug)]
pub struct Node {
    /// The line of the value's key, or of the value itself if it is an element of a list.
    pub line: usize,
    pub shape: Shape,
}

#[derive(Debug)]
pub enum Shape {
    Scalar(Value),
    List(Vec<Node>),
    Table(Vec<(String, Node)>),
}

impl Node {
    pub fn to_value(&self) -> Value {
        match &self.shape {
            Shape::Scalar(value) => value.clone(),
            Shape::List(elements) => elements.iter().map(Node::to_value).collect(),
            Shape::Table(members) => members
                .iter()
                .map(|(key, it)| (key.clone(), it.to_value()))
                .collect(),
        }
    }

    pub fn member(&self, key: &str) -> Option<&Node> {
        let Shape::Table(members) = &self.shape else {
            return None;
        };
        members
            .iter()
            .find(|(name, _)| name == key)
            .map(|(_, node)| node)
    }

    /// Returns the first line on which a key or a string contains U+FFFD.
    pub fn find_replacement_character(&self) -> Option<usize> {
        let at = |text: &str, line| text.contains(char::REPLACEMENT_CHARACTER).then_some(line);
        match &self.shape {
            Shape::Scalar(value) => at(value.as_str()?, self.line),
            Shape::List(elements) => elements.iter().find_map(Node::find_replacement_character),
            Shape::Table(members) => members
                .iter()
                .find_map(|(key, it)| at(key, it.line).or_else(|| it.find_replacement_character())),
        }
    }
}

/// The offsets of a text's line feeds.
struct Lines(Vec<usize>);

impl Lines {
    fn at(&self, offset: usize) -> usize {
        self.0.partition_point(|end| *end < offset) + 1
    }
}

pub fn parse_toml(text: &str) -> Result<Node, Mistake> {
    let lines = Lines(text.match_indices('\n').map(|(offset, _)| offset).collect());
    let root = DeTable::parse(text).map_err(|error| {
        let line = lines.at(error.span().map_or(0, |span| span.start));
        syntax::mistake("TOML", text, line, error.message())
    })?;
    Ok(Node {
        line: 1,
        shape: table(root.get_ref(), &lines)?,
    })
}

fn table(members: &DeTable<'_>, lines: &Lines) -> Result<Shape, Mistake> {
    let mut converted = Vec::new();
    for (key, value) in members {
        converted.push((
            key.get_ref().to_string(),
            node(value, lines.at(key.span().start), lines)?,
        ));
    }
    Ok(Shape::Table(converted))
}

fn node(value: &Spanned<DeValue<'_>>, line: usize, lines: &Lines) -> Result<Node, Mistake> {
    let mistake = |message: &str| Mistake {
        line,
        message: message.to_owned(),
    };
    let shape = match value.get_ref() {
        DeValue::String(text) => Shape::Scalar(text.as_ref().into()),
        DeValue::Boolean(value) => Shape::Scalar((*value).into()),
        DeValue::Integer(digits) => {
            let integer = i64::from_str_radix(digits.as_str(), digits.radix());
            Shape::Scalar(
                integer
                    .map_err(|_| mistake("the number is too large"))?
                    .into(),
            )
        }
        DeValue::Float(digits) => {
            let number = digits
                .as_str()
                .parse()
                .ok()
                .and_then(serde_json::Number::from_f64);
            Shape::Scalar(
                number
                    .ok_or_else(|| mistake("the number must be finite"))?
                    .into(),
            )
        }
        DeValue::Datetime(time) => Shape::Scalar(time.to_string().into()),
        DeValue::Array(elements) => {
            let elements = elements
                .iter()
                .map(|it| node(it, lines.at(it.span().start), lines));
            Shape::List(elements.collect::<Result<_, _>>()?)
        }
        DeValue::Table(members) => table(members, lines)?,
    };
    Ok(Node { line, shape })
}
