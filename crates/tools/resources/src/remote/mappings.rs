//! The Lambda requests.

use http::Method;
use serde_json::{Map, Value, json};
use squorum_client::aws::{CallError, Client};
use squorum_client::transport::percent_encode;

use super::{Existing, PAGES_MAX, RequestFailed, attributes, failed, too_many_pages};
use crate::model::{Kind, Settings, is_empty, mapping_name};
use crate::policy::one_or_more;
use crate::scope::split;

const MAPPINGS: &str = "/2015-03-31/event-source-mappings";
const TAGS: &str = "/2017-03-31/tags";
const ITEM_FAILURES: &str = "ReportBatchItemFailures";
const EVENT_COUNT: &str = "EventCount";

/// Returns the mappings whose source is a queue, without their tags.
pub(crate) async fn list(client: &Client) -> Result<Vec<Existing>, RequestFailed> {
    const ACTION: &str = "ListEventSourceMappings";
    let (mut mappings, mut path) = (Vec::new(), format!("{MAPPINGS}/"));
    for _ in 0..PAGES_MAX {
        let page = client
            .lambda(Method::GET, &path, &Value::Null)
            .await
            .map_err(failed(ACTION, ""))?;
        let missing =
            || failed(ACTION, "")(CallError::InvalidResponse("the list is missing".to_owned()));
        for mapping in page["EventSourceMappings"].as_array().ok_or_else(missing)? {
            let source = mapping["EventSourceArn"].as_str().and_then(split);
            if matches!(source, Some([_, "sqs", ..])) && mapping["State"] != "Deleting" {
                mappings.push(from_json(mapping));
            }
        }
        match page["NextMarker"].as_str() {
            None | Some("") => return Ok(mappings),
            Some(marker) => path = format!("{MAPPINGS}/?Marker={}", percent_encode(marker)),
        }
    }
    Err(too_many_pages(ACTION))
}

/// Adds the settings that the list omits.
pub(crate) async fn read(
    client: &Client,
    mut mapping: Existing,
    with_tags: bool,
) -> Result<Existing, RequestFailed> {
    // AWS does not list filters that are encrypted.
    if mapping.settings.has("kms-key-arn") {
        let path = format!("{MAPPINGS}/{}", percent_encode(&mapping.id));
        let output = client.lambda(Method::GET, &path, &Value::Null).await;
        mapping = from_json(&output.map_err(failed("GetEventSourceMapping", &mapping.id))?);
    }
    if with_tags && !mapping.arn.is_empty() {
        let path = format!("{TAGS}/{}", percent_encode(&mapping.arn));
        let output = client.lambda(Method::GET, &path, &Value::Null).await;
        attributes::set_tags(
            &mut mapping.settings,
            &output.map_err(failed("ListTags", &mapping.arn))?["Tags"],
        );
    }
    Ok(mapping)
}

pub(crate) async fn function_timeout(
    client: &Client,
    function: &str,
) -> Result<Option<i64>, CallError> {
    let path = format!(
        "/2015-03-31/functions/{}/configuration",
        percent_encode(function)
    );
    let output = client.lambda(Method::GET, &path, &Value::Null).await?;
    Ok(output["Timeout"].as_i64())
}

pub(crate) async fn create(client: &Client, settings: &Settings) -> Result<(), RequestFailed> {
    let keys = attributes::initial_keys(Kind::Mapping, settings);
    let mut input = to_json(settings, &keys);
    if keys.contains(&"tags") {
        input["Tags"] = settings.get("tags").clone();
    }
    match client
        .lambda(Method::POST, &format!("{MAPPINGS}/"), &input)
        .await
    {
        // An earlier attempt or another node has created it.
        Err(error) if error.has_code("ResourceConflictException") => Ok(()),
        result => result
            .map(drop)
            .map_err(failed("CreateEventSourceMapping", "")),
    }
}

pub(crate) async fn update(
    client: &Client,
    existing: &Existing,
    settings: &Settings,
    keys: &[&str],
) -> Result<(), RequestFailed> {
    let input = to_json(settings, keys);
    if !is_empty(&input) {
        let path = format!("{MAPPINGS}/{}", percent_encode(&existing.id));
        let output = client.lambda(Method::PUT, &path, &input).await;
        output.map_err(failed("UpdateEventSourceMapping", &existing.id))?;
    }
    let tags = settings
        .get("tags")
        .as_object()
        .filter(|_| keys.contains(&"tags"));
    let (removed, tags): (Map<_, _>, Map<_, _>) = tags
        .cloned()
        .unwrap_or_default()
        .into_iter()
        .partition(|it| it.1.is_null());
    let (path, name) = (
        format!("{TAGS}/{}", percent_encode(&existing.arn)),
        mapping_name(settings),
    );
    if !tags.is_empty() {
        let output = client
            .lambda(Method::POST, &path, &json!({"Tags": tags}))
            .await;
        output.map_err(failed("TagResource", &name))?;
    }
    for key in removed.keys() {
        let path = format!("{path}?tagKeys={}", percent_encode(key));
        let output = client.lambda(Method::DELETE, &path, &Value::Null).await;
        output.map_err(failed("UntagResource", &name))?;
    }
    Ok(())
}

pub(crate) async fn delete(client: &Client, id: &str) -> Result<(), RequestFailed> {
    let path = format!("{MAPPINGS}/{}", percent_encode(id));
    let output = client.lambda(Method::DELETE, &path, &Value::Null).await;
    output
        .map(drop)
        .map_err(failed("DeleteEventSourceMapping", id))
}

fn from_json(mapping: &Value) -> Existing {
    let contains =
        |list: &Value, element| Value::from(one_or_more(list).iter().any(|it| it == element));
    let mut settings = Settings::default();
    for field in Kind::Mapping.fields() {
        let value = match field.key {
            "function" => mapping["FunctionArn"].clone(),
            "enabled" => (mapping["State"] != "Disabled" && mapping["State"] != "Disabling").into(),
            "report-batch-item-failures" => contains(&mapping[field.attribute], ITEM_FAILURES),
            "event-count-metrics" => contains(&mapping[field.attribute]["Metrics"], EVENT_COUNT),
            "filters" => {
                let patterns = one_or_more(&mapping[field.attribute]["Filters"])
                    .iter()
                    .map(|it| &it["Pattern"]);
                let parse = |it: &Value| serde_json::from_str(it.as_str()?).ok();
                patterns
                    .map(|it| parse(it).unwrap_or_else(|| it.clone()))
                    .collect()
            }
            _ => field
                .attribute
                .split('.')
                .fold(mapping, |value, name| &value[name])
                .clone(),
        };
        if !is_empty(&value) {
            settings.set(field.key, value);
        }
    }
    let text = |name: &str| attributes::text(&mapping[name]);
    Existing {
        id: text("UUID"),
        arn: text("EventSourceMappingArn"),
        settings,
    }
}

fn to_json(settings: &Settings, keys: &[&str]) -> Value {
    let mut input = json!({});
    for (field, value) in settings
        .fields(Kind::Mapping)
        .filter(|(field, _)| keys.contains(&field.key))
    {
        let list = |element: &str| Value::from_iter((*value == true).then_some(element));
        let name = field.attribute.split('.').next().unwrap_or_default();
        input[name] = match field.key {
            "tags" => continue,
            "report-batch-item-failures" => list(ITEM_FAILURES),
            "event-count-metrics" => json!({"Metrics": list(EVENT_COUNT)}),
            "filters" => {
                let filters = one_or_more(value)
                    .iter()
                    .map(|it| json!({"Pattern": it.to_string()}));
                json!({"Filters": Value::from_iter(filters)})
            }
            _ if name != field.attribute => attributes::object(Kind::Mapping, settings, name),
            _ => value.clone(),
        };
    }
    input
}
