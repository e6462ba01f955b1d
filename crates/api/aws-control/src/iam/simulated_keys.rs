use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use squorum_policy::{KeyValue, Keys};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ContextEntry {
    #[serde(default)]
    context_key_name: String,
    #[serde(default)]
    context_key_values: Vec<String>,
    #[serde(default)]
    context_key_type: String,
}

/// An index of a simulation request's context entries, keyed by lowercase name. If two entries have
/// the same name, the first one is used.
pub(super) struct ContextIndex<'a>(BTreeMap<String, &'a ContextEntry>);

impl<'a> ContextIndex<'a> {
    pub(super) fn new(entries: &'a [ContextEntry]) -> ContextIndex<'a> {
        let named = |entry: &'a ContextEntry| (entry.context_key_name.to_ascii_lowercase(), entry);
        ContextIndex(entries.iter().rev().map(named).collect())
    }
}

/// Supplies condition keys to a policy simulation. If a policy refers to a key that the request did
/// not provide, the key is recorded as missing.
pub(super) struct SimulatedKeys<'a> {
    entries: &'a ContextIndex<'a>,
    missing: RefCell<BTreeSet<String>>,
}

impl<'a> SimulatedKeys<'a> {
    pub(super) fn new(entries: &'a ContextIndex<'a>) -> SimulatedKeys<'a> {
        SimulatedKeys {
            entries,
            missing: RefCell::default(),
        }
    }

    fn entry(&self, name: &str) -> Option<&ContextEntry> {
        self.entries.0.get(&name.to_ascii_lowercase()).copied()
    }

    pub(super) fn missing(self) -> Vec<String> {
        self.missing.into_inner().into_iter().collect()
    }
}

impl Keys for SimulatedKeys<'_> {
    fn value(&self, name: &str) -> Option<KeyValue<'_>> {
        let Some(entry) = self.entry(name) else {
            self.missing.borrow_mut().insert(name.to_owned());
            return None;
        };
        let values = entry.context_key_values.iter();
        let mut values = values.map(|value| Cow::Borrowed(&**value));
        match entry.context_key_type.ends_with("List") {
            true => Some(KeyValue::Set(values.collect())),
            false => values.next().map(KeyValue::One),
        }
    }

    fn session_value<'a>(
        &'a self,
        name: std::fmt::Arguments<'_>,
        own: Option<KeyValue<'a>>,
    ) -> Option<KeyValue<'a>> {
        let name = name.to_string();
        match self.entry(&name) {
            Some(_) => self.value(&name),
            None => own,
        }
    }
}
