//! Builds the OpenAPI 3.1 document from the route table.

use schemars::SchemaGenerator;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};
use squorum_admin_api::OWNER_HEADER;

use super::INTRODUCTION;
use crate::routes::description::{Body, Parameter, ParameterKind};
use crate::routes::{Route, Rule, sections};

/// A field with a default is optional in a request but always present in a response, so the two
/// directions need separate generators.
struct Generators {
    requests: SchemaGenerator,
    responses: SchemaGenerator,
}

pub(super) fn document() -> Value {
    let settings = SchemaSettings::draft2020_12()
        .with(|settings| settings.definitions_path = "/components/schemas".into());
    let mut generators = Generators {
        requests: settings.clone().for_deserialize().into_generator(),
        responses: settings.for_serialize().into_generator(),
    };
    let (mut tags, mut paths) = (Vec::new(), json!({}));
    for (tag, routes) in sections() {
        tags.push(json!({"name": tag}));
        for route in routes {
            let method = route.method.as_str().to_lowercase();
            paths[route.path][method] = operation(tag, &route, &mut generators);
        }
    }
    let mut schemas = generators.responses.take_definitions(true);
    for (name, schema) in generators.requests.take_definitions(true) {
        let known = schemas.entry(&name).or_insert(schema.clone());
        assert_eq!(*known, schema, "{name} differs in requests and responses");
    }
    // The generator resolves a conflict between two names by appending a number.
    let numbered = schemas.keys().find(|name| name.ends_with('2'));
    assert_eq!(numbered, None, "two types have the same name");
    let header = |name: &str, description: &str| json!({"type": "apiKey", "in": "header", "name": name, "description": description});
    json!({
        "openapi": "3.1.0",
        // The API has no versions, because later releases only add to it.
        "info": {"title": "Squorum admin API", "version": "1", "description": INTRODUCTION},
        "servers": [{"url": "http://localhost:9325"}],
        "tags": tags,
        "paths": paths,
        "components": {
            "schemas": schemas,
            "responses": {"Error": {
                "description": "The request failed. The body states the reason.",
                "content": {"text/plain": {}},
            }},
            "securitySchemes": {
                "signature": header("Authorization", "AWS Signature Version 4 for the service `squorum`."),
                "owner": header(OWNER_HEADER.as_str(), "The contents of the node's `owner-token` file."),
                "basic": {"type": "http", "scheme": "basic"},
            },
        },
    })
}

fn operation(tag: &str, route: &Route, generators: &mut Generators) -> Value {
    let (path, description) = (route.path, &route.description);
    let request = content(&description.request, &mut generators.requests);
    let response = content(&description.response, &mut generators.responses);
    assert!(!description.summary.is_empty(), "{path} needs a summary");
    assert!(!response.is_empty(), "{path} needs a response type");
    assert_eq!(
        request.is_empty(),
        route.method == "GET",
        "only a POST to {path} has a request type"
    );
    let mut operation = json!({
        "tags": [tag],
        "summary": description.summary,
        "x-permission": permission(route),
        "security": security(route.rule),
        "responses": {
            "200": {"description": "The request succeeded.", "content": response},
            "default": {"$ref": "#/components/responses/Error"},
        },
    });
    if !description.details.is_empty() {
        operation["description"] = description.details.into();
    }
    if !description.parameters.is_empty() {
        operation["parameters"] = description.parameters.iter().map(parameter).collect();
    }
    if !request.is_empty() {
        operation["requestBody"] = json!({"required": true, "content": request});
    }
    operation
}

fn content(body: &Body, generator: &mut SchemaGenerator) -> Map<String, Value> {
    let others = body.content_types.iter();
    let mut content = Map::from_iter(others.map(|name| (name.to_string(), json!({}))));
    let schemas = Vec::from_iter(body.schemas.iter().map(|schema_of| schema_of(generator)));
    let schema = match schemas.as_slice() {
        [] => return content,
        [schema] => json!(schema),
        _ => json!({"anyOf": schemas}),
    };
    content.insert("application/json".to_owned(), json!({"schema": schema}));
    content
}

fn parameter(parameter: &Parameter) -> Value {
    let name = parameter.name.trim_matches(['{', '}']);
    let is_in_path = name != parameter.name;
    let schema = match parameter.kind {
        ParameterKind::Text => json!({"type": "string"}),
        ParameterKind::Integer => json!({"type": "integer"}),
        ParameterKind::Boolean => json!({"type": "boolean"}),
        ParameterKind::List => json!({"type": "array", "items": {"type": "string"}}),
        // In OpenAPI, each property of an object becomes a query parameter of its own.
        ParameterKind::Family => json!({
            "type": "object",
            "propertyNames": {"pattern": format!("^{}\\.", name.split_once('.').unwrap().0)},
            "additionalProperties": {"type": "string"},
        }),
    };
    json!({
        "name": name,
        "in": if is_in_path { "path" } else { "query" },
        "required": is_in_path || parameter.is_required,
        "description": parameter.description,
        "schema": schema,
    })
}

/// Lists the accepted credentials. The empty entry stands for a request without any, which is
/// accepted while authentication is disabled.
fn security(rule: Rule) -> Value {
    match rule {
        Rule::Public => json!([]),
        Rule::Owner => json!([{"owner": []}]),
        Rule::Metrics(_) => json!([{"signature": []}, {"basic": []}, {"owner": []}, {}]),
        _ => json!([{"signature": []}, {"owner": []}, {}]),
    }
}

fn permission(route: &Route) -> String {
    let further = route.sqs_permissions.iter();
    let further: String = further.map(|name| format!(", `{name}`")).collect();
    match route.rule {
        Rule::Public | Rule::Session => "None".to_owned(),
        Rule::Owner => "Owner token".to_owned(),
        Rule::Cluster(name) | Rule::Status(name) | Rule::Metrics(name) => format!("`{name}`"),
        Rule::Queues(name) => format!("`{name}` on the cluster or on some queues"),
        Rule::Queue(name) | Rule::Messages(name) => format!("`{name}`{further} on the queue"),
        Rule::Topics(name) => format!("`{name}` on the cluster or on the topic"),
        Rule::Schedules(name) => format!("`{name}`"),
        Rule::Schedule(name) => format!("`{name}` on the schedule"),
    }
}
