//! The SNS requests for topics.

use std::collections::BTreeMap;

use serde_json::Value;
use squorum_client::aws::{Client, Element, Service};

use super::attributes::{self, Attributes};
use super::{Existing, PAGES_MAX, RequestFailed, failed, too_many_pages};
use crate::model::{Kind, Settings, is_empty, is_fifo};

const DATA_PROTECTION: &str = "data-protection-policy";

/// An SNS request that is being built.
#[derive(Clone)]
pub(crate) struct Query {
    action: &'static str,
    resource: String,
    parameters: Vec<(String, String)>,
}

impl Query {
    /// Starts a request with the parameter that names its resource.
    pub(crate) fn new(action: &'static str, parameter: &str, resource: &str) -> Query {
        let parameters = vec![(parameter.to_owned(), resource.to_owned())];
        Query {
            action,
            resource: resource.to_owned(),
            parameters,
        }
    }

    pub(super) fn with(mut self, name: &str, value: &str) -> Query {
        self.parameters.push((name.to_owned(), value.to_owned()));
        self
    }

    pub(super) fn with_attributes(mut self, attributes: &Attributes) -> Query {
        for (number, (key, value)) in (1..).zip(attributes) {
            self = self.with(&format!("Attributes.entry.{number}.key"), key);
            self = self.with(&format!("Attributes.entry.{number}.value"), value);
        }
        self
    }

    fn with_tags(mut self, tags: &Value) -> Query {
        for (number, (key, value)) in (1..).zip(tags.as_object().into_iter().flatten()) {
            self = self.with(&format!("Tags.member.{number}.Key"), key);
            self = self.with(
                &format!("Tags.member.{number}.Value"),
                &attributes::text(value),
            );
        }
        self
    }

    pub(crate) async fn send(&self, client: &Client) -> Result<Element, RequestFailed> {
        client
            .query(Service::Sns, self.action, &self.parameters)
            .await
            .map_err(failed(self.action, &self.resource))
    }

    pub(super) async fn attributes(&self, client: &Client) -> Result<Attributes, RequestFailed> {
        let result = self.send(client).await?;
        let entry = |it: &Element| (it.text_of("key").to_owned(), it.text_of("value").to_owned());
        Ok(result.items("Attributes").iter().map(entry).collect())
    }

    pub(super) async fn pages(&self, client: &Client) -> Result<Vec<Element>, RequestFailed> {
        let (mut pages, mut query) = (Vec::new(), self.clone());
        for _ in 0..PAGES_MAX {
            let page = query.send(client).await?;
            let token = page.text_of("NextToken").trim().to_owned();
            pages.push(page);
            if token.is_empty() {
                return Ok(pages);
            }
            query = self.clone().with("NextToken", &token);
        }
        Err(too_many_pages(self.action))
    }
}

/// Returns the ARNs of all topics, indexed by name.
pub(crate) async fn arns(client: &Client) -> Result<BTreeMap<String, String>, RequestFailed> {
    let query = Query {
        action: "ListTopics",
        resource: String::new(),
        parameters: Vec::new(),
    };
    let pages = query.pages(client).await?;
    let arns = pages
        .iter()
        .flat_map(|page| page.items("Topics"))
        .map(|it| it.text_of("TopicArn"));
    Ok(arns
        .map(|arn| {
            (
                arn.rsplit(':').next().unwrap_or(arn).to_owned(),
                arn.to_owned(),
            )
        })
        .collect())
}

/// Reads a topic. If `declared` is given, requests for settings that it lacks are skipped.
pub(crate) async fn read(
    client: &Client,
    arn: &str,
    declared: Option<&Settings>,
) -> Result<Existing, RequestFailed> {
    let is_needed = |key| declared.is_none_or(|settings| settings.has(key));
    let reported = Query::new("GetTopicAttributes", "TopicArn", arn)
        .attributes(client)
        .await?;
    let mut settings = attributes::to_settings(Kind::Topic, is_fifo(arn), &reported);
    if is_needed("tags") {
        let result = Query::new("ListTagsForResource", "ResourceArn", arn)
            .send(client)
            .await?;
        let tags = result
            .items("Tags")
            .iter()
            .map(|it| (it.text_of("Key"), it.text_of("Value")));
        attributes::set_tags(&mut settings, &tags.collect());
    }
    if is_needed(DATA_PROTECTION) && !is_fifo(arn) {
        let query = Query::new("GetDataProtectionPolicy", "ResourceArn", arn);
        let result = match query.send(client).await {
            // Emulators lack this action.
            Err(failure) if failure.error.is_missing_api() => Element::default(),
            result => result?,
        };
        let policy: Value =
            serde_json::from_str(result.text_of("DataProtectionPolicy")).unwrap_or_default();
        if !is_empty(&policy) {
            settings.set(DATA_PROTECTION, policy);
        }
    }
    Ok(Existing {
        id: arn.to_owned(),
        arn: arn.to_owned(),
        settings,
    })
}

/// Creates a topic and returns its ARN.
pub(crate) async fn create(
    client: &Client,
    name: &str,
    settings: &Settings,
) -> Result<String, RequestFailed> {
    let keys = attributes::initial_keys(Kind::Topic, settings);
    let mut attributes = attributes::from_settings(Kind::Topic, settings, &keys);
    if is_fifo(name) {
        attributes.insert("FifoTopic".to_owned(), "true".to_owned());
    }
    let mut query = Query::new("CreateTopic", "Name", name)
        .with_attributes(&attributes)
        .with_tags(settings.get("tags"));
    if keys.contains(&DATA_PROTECTION) {
        query = query.with(
            "DataProtectionPolicy",
            &attributes::text(settings.get(DATA_PROTECTION)),
        );
    }
    Ok(query.send(client).await?.text_of("TopicArn").to_owned())
}

pub(crate) async fn update(
    client: &Client,
    arn: &str,
    settings: &Settings,
    keys: &[&str],
) -> Result<(), RequestFailed> {
    for (name, value) in attributes::from_settings(Kind::Topic, settings, keys) {
        let query = Query::new("SetTopicAttributes", "TopicArn", arn);
        query
            .with("AttributeName", &name)
            .with("AttributeValue", &value)
            .send(client)
            .await?;
    }
    if keys.contains(&DATA_PROTECTION) {
        let policy = attributes::text(settings.get(DATA_PROTECTION));
        let query = Query::new("PutDataProtectionPolicy", "ResourceArn", arn);
        query
            .with("DataProtectionPolicy", &policy)
            .send(client)
            .await?;
    }
    if keys.contains(&"tags") {
        Query::new("TagResource", "ResourceArn", arn)
            .with_tags(settings.get("tags"))
            .send(client)
            .await?;
    }
    Ok(())
}
