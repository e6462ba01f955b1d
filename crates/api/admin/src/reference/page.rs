//! Renders the OpenAPI document as a page of the manual.

use serde_json::Value;

use super::schema;

const JSON_SCHEMA: &str = "content/application~1json/schema";

pub(super) fn page(document: &Value) -> String {
    let paths = schema::inline(document, &document["paths"]);
    let mut operations = Vec::new();
    for (path, methods) in paths.as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            operations.push((format!("{} {path}", method.to_uppercase()), operation));
        }
    }
    let tags = document["tags"].as_array().unwrap();
    operations.sort_by_key(|(_, it)| tags.iter().position(|tag| tag["name"] == it["tags"][0]));
    let (mut index, mut sections) = (String::new(), String::new());
    for (name, operation) in operations {
        let anchor = name.to_lowercase().replace(['/', '{', '}'], "");
        index += &format!(
            "| [`{name}`](#{}) | {} | {} |\n",
            anchor.replace(' ', "-"),
            text(&operation["x-permission"]),
            text(&operation["summary"]),
        );
        sections += &section(&name, operation);
    }
    format!(
        "# Admin API\n\n{}\n## Routes\n\nThe [OpenAPI 3.1 document](admin-api.openapi.json) describes \
         the same routes for code generators and other tools.\n\n\
         | Route | Permission | Purpose |\n|---|---|---|\n{index}{sections}",
        text(&document["info"]["description"])
    )
}

fn section(name: &str, operation: &Value) -> String {
    let mut section = format!("\n## {name}\n\n{}\n\n", text(&operation["summary"]));
    if let Some(details) = operation["description"].as_str() {
        section += &format!("{details}\n\n");
    }
    section += &format!("**Permission:** {}\n", text(&operation["x-permission"]));
    if let Some(parameters) = operation["parameters"].as_array() {
        section += "\n**Parameters**\n\n| Parameter | Description |\n|---|---|\n";
        section.extend(parameters.iter().map(parameter));
    }
    if let Some(request) = operation.pointer(&format!("/requestBody/{JSON_SCHEMA}")) {
        section += &format!("\n**Request body**\n{}", schema::request(request));
    }
    if let Some(response) = operation.pointer(&format!("/responses/200/{JSON_SCHEMA}")) {
        let forms = response["anyOf"].as_array().cloned();
        let forms = forms.unwrap_or_else(|| vec![response.clone()]);
        section += &format!("\n**Response**\n{}", schema::table(&forms));
    }
    section
}

fn parameter(parameter: &Value) -> String {
    let (name, description) = (text(&parameter["name"]), text(&parameter["description"]));
    match (text(&parameter["in"]), parameter["required"] == true) {
        ("path", _) => format!("| `{{{name}}}` | {description} |\n"),
        (_, true) => format!("| `{name}` | {description} Required. |\n"),
        (_, false) => format!("| `{name}` | {description} |\n"),
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
