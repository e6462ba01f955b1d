//! The Scheduler requests. A schedule's name is `GROUP/NAME`, or `NAME` in the default group.

use http::Method;
use serde_json::{Value, json};
use squorum_client::aws::{CallError, Client, client_token};
use squorum_client::transport::percent_encode;
use squorum_schedules::format_utc;
use squorum_types::names::RESOURCES_FILE_TAG as FILE_TAG;

use super::{Existing, RequestFailed, attributes, failed, read_all};
use crate::model::schedule::{
    TARGET_KEYS, UNIVERSAL_TARGETS, is_one_time, join_name, parse_time, split_name,
};
use crate::model::{Kind, Settings, Type, is_empty};
use crate::scope::split;

/// Maximum number of pages in a list. It is higher than for other lists, because applications create
/// millions of one-time schedules.
const PAGES_MAX: usize = 1_000_000;
const WINDOW: &str = "maximum-window-in-minutes";

/// Returns the groups with their tags, except for those that are being deleted.
pub(crate) async fn list_groups(client: &Client) -> Result<Vec<Existing>, RequestFailed> {
    let mut pages = Pages::new("ListScheduleGroups", "/schedule-groups", "ScheduleGroups");
    let mut groups = Vec::new();
    while let Some(page) = pages.next(client).await? {
        let active = page.iter().filter_map(group_from_json);
        let reads = Vec::from_iter(active.map(|it| add_tags(client, it)));
        groups.extend(read_all(reads).await?.into_iter().flatten());
    }
    Ok(groups)
}

/// Returns `None` for a group that is being deleted.
pub(crate) async fn read_group(
    client: &Client,
    name: &str,
    with_tags: bool,
) -> Result<Option<Existing>, RequestFailed> {
    let output = get(
        client,
        "GetScheduleGroup",
        name,
        &format!("/schedule-groups/{name}"),
    )
    .await?;
    match group_from_json(&output) {
        Some(group) if with_tags => add_tags(client, group).await.map(Some),
        group => Ok(group),
    }
}

pub(crate) async fn create_group(
    client: &Client,
    name: &str,
    settings: &Settings,
) -> Result<(), RequestFailed> {
    let mut input = json!({"ClientToken": client_token()});
    if !is_empty(settings.get("tags")) {
        input["Tags"] = tag_list(settings);
    }
    let created = post_once(client, &format!("/schedule-groups/{name}"), &input).await;
    created.map_err(failed("CreateScheduleGroup", name))
}

pub(crate) async fn tag_group(
    client: &Client,
    group: &Existing,
    settings: &Settings,
) -> Result<(), RequestFailed> {
    let (path, input) = (tags_path(group), json!({"Tags": tag_list(settings)}));
    let output = client.scheduler(Method::POST, &path, &input).await;
    output.map(drop).map_err(failed("TagResource", &group.id))
}

/// Returns the recurring schedules of all groups. It holds one page of the other schedules at a time.
pub(crate) async fn list_recurring(client: &Client) -> Result<Vec<Existing>, RequestFailed> {
    let mut pages = Pages::new("ListSchedules", "/schedules", "Schedules");
    let mut recurring = Vec::new();
    while let Some(page) = pages.next(client).await? {
        // Only Squorum lists the expression. At other endpoints, every schedule must be read.
        let candidates = page
            .iter()
            .filter(|it| !is_one_time(text(it, "ScheduleExpression")));
        let names =
            Vec::from_iter(candidates.map(|it| join_name(text(it, "GroupName"), text(it, "Name"))));
        let reads = Vec::from_iter(names.iter().map(|name| read(client, name)));
        let found = read_all(reads).await?.into_iter().flatten();
        recurring.extend(found.filter(|it| !is_one_time(it.settings.text("expression"))));
    }
    Ok(recurring)
}

/// Reads a schedule. If a file cannot express its target, it has none of the [`TARGET_KEYS`].
pub(crate) async fn read(client: &Client, name: &str) -> Result<Existing, RequestFailed> {
    let schedule = get(client, "GetSchedule", name, &path_of(name)).await?;
    Ok(Existing {
        id: name.to_owned(),
        arn: text(&schedule, "Arn").to_owned(),
        settings: from_json(&schedule),
    })
}

pub(crate) async fn create(
    client: &Client,
    name: &str,
    settings: &Settings,
) -> Result<(), RequestFailed> {
    let (path, input) = request(client, name, settings);
    post_once(client, &path, &input)
        .await
        .map_err(failed("CreateSchedule", name))
}

/// Asks whether the endpoint would accept a schedule, and returns its error if it would not. The request
/// updates a schedule that does not exist, so it has no effect.
pub(crate) async fn check(client: &Client, name: &str, settings: &Settings) -> Option<String> {
    let (group, name) = split_name(name);
    let name = format!("{group}/{name:.39}-dry-run-{:016x}", rand::random::<u64>());
    let (path, input) = request(client, &name, settings);
    let error = client.scheduler(Method::PUT, &path, &input).await.err()?;
    (error.has_code("ValidationException") || error.to_string().contains("iam:PassRole"))
        .then(|| error.to_string())
}

/// Returns the names of up to `count` schedules in a group, or of a few more.
pub(crate) async fn names_in(
    client: &Client,
    group: &str,
    count: usize,
) -> Result<Vec<String>, RequestFailed> {
    let (mut pages, mut names) = (
        Pages::new("ListSchedules", "/schedules", "Schedules"),
        Vec::new(),
    );
    pages.filter = format!("&ScheduleGroup={group}");
    while names.len() < count
        && let Some(page) = pages.next(client).await?
    {
        names.extend(page.iter().map(|it| join_name(group, text(it, "Name"))));
    }
    Ok(names)
}

/// Deletes a schedule or a group.
pub(crate) async fn delete(client: &Client, kind: Kind, name: &str) -> Result<(), RequestFailed> {
    let (action, path) = match kind {
        Kind::Schedule => ("DeleteSchedule", path_of(name) + "&"),
        _ => ("DeleteScheduleGroup", format!("/schedule-groups/{name}?")),
    };
    let path = format!("{path}clientToken={}", client_token());
    let output = client.scheduler(Method::DELETE, &path, &Value::Null).await;
    output.map(drop).map_err(failed(action, name))
}

fn path_of(name: &str) -> String {
    let (group, name) = split_name(name);
    format!(
        "/schedules/{}?groupName={}",
        percent_encode(name),
        percent_encode(group)
    )
}

/// Changes a schedule. `UpdateSchedule` resets what it is not given, so the request repeats the
/// existing settings that `desired` omits.
pub(crate) async fn update(
    client: &Client,
    existing: &Existing,
    desired: &Settings,
) -> Result<(), RequestFailed> {
    let (path, input) = request(client, &existing.id, &merged(&existing.settings, desired));
    let output = client.scheduler(Method::PUT, &path, &input).await;
    output
        .map(drop)
        .map_err(failed("UpdateSchedule", &existing.id))
}

pub(crate) fn merged(current: &Settings, desired: &Settings) -> Settings {
    let mut settings = current.clone();
    for key in TARGET_KEYS {
        settings.remove(key);
    }
    if !desired.has("queue") {
        settings.remove("message-group-id");
    }
    settings.with(desired)
}

fn from_json(schedule: &Value) -> Settings {
    let (mut settings, target) = (Settings::default(), text(&schedule["Target"], "Arn"));
    for field in Kind::Schedule.fields() {
        let value = field
            .attribute
            .split('.')
            .fold(schedule, |value, name| &value[name]);
        match value.as_f64() {
            Some(seconds) if field.value == Type::Time => {
                settings.set(field.key, format_utc(seconds as u64 * 1_000))
            }
            _ if field.key == "enabled" => settings.set(field.key, value != "DISABLED"),
            _ if is_empty(value) => {}
            _ => settings.set(field.key, value.clone()),
        }
    }
    let marked = text(schedule, "Description").strip_suffix(']');
    if let Some((description, file)) =
        marked.and_then(|it| it.rsplit_once(&format!("[{FILE_TAG}=")))
    {
        settings.set_file(Some(file));
        settings.set(
            "description",
            description.strip_suffix(' ').unwrap_or(description),
        );
    }
    match split(target) {
        Some([_, "sqs", ..]) => settings.set("queue", target),
        Some([_, "sns", ..]) => settings.set("topic", target),
        Some([_, "scheduler", _, _, resource]) => {
            let action = resource.trim_start_matches("aws-sdk:");
            if UNIVERSAL_TARGETS.contains(&action) {
                settings.set("universal-target", action);
            }
        }
        _ => {}
    }
    settings
}

/// Returns the path and the body that create or update a schedule.
fn request(client: &Client, name: &str, settings: &Settings) -> (String, Value) {
    let (group, name) = split_name(name);
    let mut input = json!({"GroupName": group, "ClientToken": client_token(), "FlexibleTimeWindow": {"Mode": "OFF"}});
    for (field, value) in settings
        .fields(Kind::Schedule)
        .filter(|(_, it)| !is_empty(it))
    {
        let text = settings.text(field.key);
        let value = match field.key {
            "enabled" if *value == true => "ENABLED".into(),
            "enabled" => "DISABLED".into(),
            "universal-target" => format!(
                "arn:{}:scheduler:::aws-sdk:{text}",
                client.region().partition()
            )
            .into(),
            WINDOW if *value == 0 => continue,
            WINDOW => {
                input["FlexibleTimeWindow"]["Mode"] = "FLEXIBLE".into();
                value.clone()
            }
            _ if field.value == Type::Time => parse_time(text).map(|ms| ms / 1_000).into(),
            _ => value.clone(),
        };
        let path = if TARGET_KEYS.contains(&field.key) {
            "Target.Arn"
        } else {
            field.attribute
        };
        *path.split('.').fold(&mut input, |it, name| &mut it[name]) = value;
    }
    // A schedule has no tags, so its description ends with the name of its file.
    if let Some(file) = settings.file() {
        input["Description"] =
            format!("{} [{FILE_TAG}={file}]", settings.text("description")).into();
    }
    (format!("/schedules/{name}"), input)
}

fn group_from_json(group: &Value) -> Option<Existing> {
    (group["State"] != "DELETING").then(|| Existing {
        id: text(group, "Name").to_owned(),
        arn: text(group, "Arn").to_owned(),
        settings: Settings::default(),
    })
}

async fn add_tags(client: &Client, mut group: Existing) -> Result<Existing, RequestFailed> {
    let output = get(client, "ListTagsForResource", &group.id, &tags_path(&group)).await?;
    let tags = output["Tags"].as_array().into_iter().flatten();
    let tags = tags.map(|it| (text(it, "Key"), text(it, "Value")));
    attributes::set_tags(&mut group.settings, &tags.collect());
    Ok(group)
}

fn tags_path(group: &Existing) -> String {
    format!("/tags/{}", percent_encode(&group.arn))
}

fn tag_list(settings: &Settings) -> Value {
    let tags = settings.get("tags").as_object().into_iter().flatten();
    tags.map(|(key, it)| json!({"Key": key, "Value": it}))
        .collect()
}

fn text<'a>(object: &'a Value, member: &str) -> &'a str {
    object[member].as_str().unwrap_or_default()
}

async fn get(
    client: &Client,
    action: &str,
    resource: &str,
    path: &str,
) -> Result<Value, RequestFailed> {
    let output = client.scheduler(Method::GET, path, &Value::Null).await;
    output.map_err(failed(action, resource))
}

/// Creates a resource, unless another node has just created it.
async fn post_once(client: &Client, path: &str, input: &Value) -> Result<(), CallError> {
    match client.scheduler(Method::POST, path, input).await {
        // A group that is being deleted causes an error with the same code.
        Err(error)
            if error.has_code("ConflictException")
                && error.to_string().contains("already exists") =>
        {
            Ok(())
        }
        result => result.map(drop),
    }
}

/// The position in a list.
struct Pages {
    action: &'static str,
    path: &'static str,
    member: &'static str,
    filter: String,
    /// The rest of the next request's query string, or `None` after the last page.
    query: Option<String>,
    count: usize,
}

impl Pages {
    fn new(action: &'static str, path: &'static str, member: &'static str) -> Pages {
        Pages {
            action,
            path,
            member,
            filter: String::new(),
            query: Some(String::new()),
            count: 0,
        }
    }

    async fn next(&mut self, client: &Client) -> Result<Option<Vec<Value>>, RequestFailed> {
        let Some(query) = self.query.take() else {
            return Ok(None);
        };
        let page = get(
            client,
            self.action,
            "",
            &format!("{}?MaxResults=100{}{query}", self.path, self.filter),
        )
        .await?;
        let token = Some(text(&page, "NextToken")).filter(|it| !it.is_empty());
        self.query = token.map(|it| format!("&NextToken={}", percent_encode(it)));
        self.count += 1;
        let error = match page[self.member].as_array() {
            Some(elements) if self.count <= PAGES_MAX => return Ok(Some(elements.clone())),
            Some(_) => CallError::Setup(format!("the list has more than {PAGES_MAX} pages")),
            None => CallError::InvalidResponse("the list is missing".to_owned()),
        };
        Err(failed(self.action, "")(error))
    }
}
