//! Reads the XML responses of the Query protocol.

use quick_xml::Reader;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::Event;

const DEPTH_MAX: usize = 32;

#[derive(Debug, Default)]
pub struct Element {
    pub name: String,
    pub text: String,
    pub children: Vec<Element>,
}

impl Element {
    /// Returns the root element, or `None` if the document is not well-formed.
    pub fn parse(document: &[u8]) -> Option<Element> {
        let mut reader = Reader::from_str(std::str::from_utf8(document).ok()?.trim_start());
        reader.config_mut().expand_empty_elements = true;
        let mut open: Vec<Element> = Vec::new();
        while open.len() <= DEPTH_MAX {
            match reader.read_event().ok()? {
                Event::Start(start) => open.push(Element {
                    name: start
                        .split_whitespace()
                        .next()?
                        .rsplit(':')
                        .next()?
                        .to_owned(),
                    ..Element::default()
                }),
                Event::End(_) => {
                    let closed = open.pop()?;
                    match open.last_mut() {
                        Some(parent) => parent.children.push(closed),
                        None => return Some(closed),
                    }
                }
                Event::Text(text) if open.is_empty() && text.trim().is_empty() => {}
                Event::Text(text) => open.last_mut()?.text += &text.xml10_content(),
                Event::CData(text) => open.last_mut()?.text += &text.xml10_content(),
                Event::GeneralRef(name) => match name.resolve_char_ref().ok()? {
                    Some(character) => open.last_mut()?.text.push(character),
                    None => open.last_mut()?.text += resolve_xml_entity(&name)?,
                },
                Event::Eof => break,
                _ => {}
            }
        }
        None
    }

    pub fn child(&self, name: &str) -> Option<&Element> {
        self.children.iter().find(|child| child.name == name)
    }

    /// Returns a child, or an empty element if there is none.
    pub fn into_child(self, name: &str) -> Element {
        let mut children = self.children.into_iter();
        children
            .find(|child| child.name == name)
            .unwrap_or_default()
    }

    /// Returns the text of a child, or an empty string if there is none.
    pub fn text_of(&self, name: &str) -> &str {
        self.child(name).map_or("", |child| &child.text)
    }

    /// Returns the members of a list or the entries of a map.
    pub fn items(&self, name: &str) -> &[Element] {
        self.child(name).map_or(&[], |list| &list.children)
    }
}
