//! Generates the console's TypeScript declarations from the JSON schemas of the documented routes.

use std::collections::BTreeMap;

use serde_json::Value;

use super::schema::description;
use super::{assert_file_is_current, routes};

const HEADER: &str = "// Generated from crates/api/admin-api by `make reference`. Do not edit.\n";

fn declaration(name: &str, schema: &Value) -> String {
    let (comment, body) = (comment(schema, ""), type_of(schema, ""));
    match schema["properties"].is_object() && schema["oneOf"].is_null() {
        true => format!("\n{comment}export interface {name} {body}\n"),
        false => format!("\n{comment}export type {name} = {body};\n"),
    }
}

fn comment(schema: &Value, indent: &str) -> String {
    match description(schema).replace("*/", "* /") {
        text if text.is_empty() => text,
        text => format!("{indent}/** {text} */\n"),
    }
}

fn union(types: impl Iterator<Item = String>) -> String {
    Vec::from_iter(types).join(" | ")
}

fn type_of(schema: &Value, indent: &str) -> String {
    if let Some(reference) = schema["$ref"].as_str() {
        return reference.rsplit('/').next().unwrap().to_owned();
    }
    if let Some(value) = schema.get("const") {
        return value.to_string();
    }
    if let Some(values) = schema["enum"].as_array() {
        return union(values.iter().map(Value::to_string));
    }
    if let Some(variants) = schema["oneOf"].as_array().or(schema["anyOf"].as_array()) {
        let variants = union(variants.iter().map(|it| type_of(it, indent)));
        return match schema["properties"].is_object() {
            true => format!("{} & ({variants})", object(schema, indent)),
            false => variants,
        };
    }
    match &schema["type"] {
        Value::String(name) => named(name, schema, indent),
        Value::Array(names) => {
            let names = names.iter().filter_map(Value::as_str);
            union(names.map(|name| named(name, schema, indent)))
        }
        _ => "unknown".to_owned(),
    }
}

/// Returns the TypeScript type for the JSON type `name`.
fn named(name: &str, schema: &Value, indent: &str) -> String {
    match name {
        "integer" => "number".to_owned(),
        "array" => match type_of(&schema["items"], indent) {
            item if item.contains(' ') => format!("({item})[]"),
            item => format!("{item}[]"),
        },
        "object" if schema["properties"].is_object() => object(schema, indent),
        "object" => {
            let value = type_of(&schema["additionalProperties"], indent);
            format!("Record<string, {value}>")
        }
        name => name.to_owned(),
    }
}

fn object(schema: &Value, indent: &str) -> String {
    let inner = format!("{indent}  ");
    let required = schema["required"].as_array().cloned().unwrap_or_default();
    let mut text = "{\n".to_owned();
    for (name, field) in schema["properties"].as_object().unwrap() {
        let mark = match required.iter().any(|required| required == name) {
            true => "",
            false => "?",
        };
        text += &comment(field, &inner);
        text += &format!("{inner}{name}{mark}: {};\n", type_of(field, &inner));
    }
    format!("{text}{indent}}}")
}

#[test]
fn the_typescript_reference_is_current() {
    let mut definitions = BTreeMap::new();
    for (name, schema) in routes::all().into_iter().flat_map(|doc| doc.definitions) {
        let known = definitions.entry(name.clone()).or_insert(schema.clone());
        assert_eq!(*known, schema, "two types have the name {name}");
    }
    let declarations = definitions.iter().map(|(name, it)| declaration(name, it));
    let text = HEADER.to_owned() + &String::from_iter(declarations);
    assert_file_is_current("console/src/api/types.ts", &text);
}
