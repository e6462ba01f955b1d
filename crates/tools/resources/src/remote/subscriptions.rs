//! The SNS requests for subscriptions.

use squorum_aws::documents::CHECK_ENDPOINT_FIRST;
use squorum_client::aws::Client;
use squorum_functions::{mask_password, mask_query, mask_secrets};

use super::topics::Query;
use super::{Existing, RequestFailed, attributes, found};
use crate::model::{Kind, Settings};
use crate::scope::Scope;

/// A subscription as it appears in a topic's list.
#[derive(Debug)]
pub(crate) struct Listed {
    /// `None` while the subscription waits for confirmation.
    pub(crate) arn: Option<String>,
    pub(crate) protocol: String,
    pub(crate) endpoint: String,
}

impl Listed {
    /// Returns the key that holds the endpoint, or `None` if a file cannot express the protocol.
    pub(crate) fn key(&self) -> Option<&'static str> {
        match self.protocol.as_str() {
            "sqs" => Some("queue"),
            "http" | "https" => Some("url"),
            "lambda" => Some("function"),
            _ => None,
        }
    }

    /// Returns `true` if this is the declared URL, or one that differs only in its password or query.
    pub(crate) fn resembles(&self, declared: &Settings) -> bool {
        mask_query(declared.text("url")) == mask_query(&self.endpoint)
    }

    /// Returns `true` if this is the declared endpoint, apart from what the list masks. That is the
    /// password, or every secret if the caller may not read the subscription's attributes.
    pub(crate) fn matches(&self, declared: &Settings) -> bool {
        self.key().map(|key| declared.text(key)).is_some_and(|it| {
            mask_password(it) == mask_password(&self.endpoint) || mask_secrets(it) == self.endpoint
        })
    }
}

pub(crate) async fn list(client: &Client, topic_arn: &str) -> Result<Vec<Listed>, RequestFailed> {
    let pages = Query::new("ListSubscriptionsByTopic", "TopicArn", topic_arn)
        .pages(client)
        .await?;
    let members = pages.iter().flat_map(|page| page.items("Subscriptions"));
    let members = members.filter(|it| it.text_of("SubscriptionArn") != "Deleted");
    let listed = members.map(|it| Listed {
        arn: Some(it.text_of("SubscriptionArn").to_owned()).filter(|arn| arn.starts_with("arn:")),
        protocol: it.text_of("Protocol").to_owned(),
        endpoint: it.text_of("Endpoint").to_owned(),
    });
    Ok(listed.collect())
}

/// Returns `true` if a matching subscription is known to have another password than the declared one.
/// The list masks the password, and the attributes of an unconfirmed subscription cannot be read.
pub(crate) async fn has_other_password(
    client: &Client,
    listed: &Listed,
    declared: &Settings,
) -> Result<bool, RequestFailed> {
    let url = declared.text("url");
    let Some(arn) = listed.arn.as_ref().filter(|_| mask_password(url) != url) else {
        return Ok(false);
    };
    let query = Query::new("GetSubscriptionAttributes", "SubscriptionArn", arn);
    let reported = found(query.attributes(client).await)?.unwrap_or_default();
    let endpoint = reported.get("Endpoint");
    Ok(endpoint.is_some_and(|it| *it != url && *it != listed.endpoint))
}

/// Reads a subscription. If it waits for confirmation, only its endpoint is known and its ID is empty.
pub(crate) async fn read(client: &Client, listed: &Listed) -> Result<Existing, RequestFailed> {
    let mut existing = Existing::default();
    if let Some(arn) = &listed.arn {
        let reported = Query::new("GetSubscriptionAttributes", "SubscriptionArn", arn)
            .attributes(client)
            .await?;
        existing.settings = attributes::to_settings(Kind::Subscription, false, &reported);
        (existing.id, existing.arn) = (arn.clone(), arn.clone());
    }
    if !existing.settings.has("filter-policy") {
        existing.settings.remove("filter-policy-scope");
    }
    if let Some(key) = listed.key() {
        existing.settings.set(key, listed.endpoint.as_str());
    }
    Ok(existing)
}

pub(crate) async fn create(
    client: &Client,
    topic_arn: &str,
    settings: &Settings,
) -> Result<(), RequestFailed> {
    let (protocol, endpoint) = match (settings.text("queue"), settings.text("url")) {
        ("", "") => ("lambda", settings.text("function")),
        ("", url) if url.starts_with("https:") => ("https", url),
        ("", url) => ("http", url),
        (queue, _) => ("sqs", queue),
    };
    let mut keys = attributes::initial_keys(Kind::Subscription, settings);
    // AWS rejects this attribute for functions, even if it is false.
    keys.retain(|key| *key != "raw" || *settings.get("raw") == true);
    let attributes = attributes::from_settings(Kind::Subscription, settings, &keys);
    let query = Query::new("Subscribe", "TopicArn", topic_arn)
        .with("Protocol", protocol)
        .with("Endpoint", endpoint);
    query
        .with_attributes(&attributes)
        .send(client)
        .await
        .map(drop)
}

/// Asks whether the endpoint would accept a URL, and returns its reason if it would not.
///
/// The request names a topic that does not exist, so it has no effect. The name starts with that of
/// the real topic, so that the same policies are likely to apply.
pub(crate) async fn check_url(
    client: &Client,
    scope: &Scope,
    topic: &str,
    url: &str,
) -> Result<(), String> {
    let topic = format!("{topic:.200}-dry-run-{:016x}", rand::random::<u64>());
    let query = Query::new("Subscribe", "TopicArn", &scope.arn("sns", &topic))
        .with("Protocol", url.split(':').next().unwrap_or_default())
        .with("Endpoint", url)
        .with("Attributes.entry.1.key", CHECK_ENDPOINT_FIRST)
        .with("Attributes.entry.1.value", "true");
    let reason = query
        .send(client)
        .await
        .err()
        .map(|it| it.error.to_string());
    let is_about_url = |it: &String| {
        let signs = [
            "--push-allow",
            "subscribe internal endpoints",
            "Unreachable Endpoint",
            "Endpoint Reason",
        ];
        signs.iter().any(|sign| it.contains(sign))
    };
    reason.filter(is_about_url).map_or(Ok(()), Err)
}

/// Subscribes the endpoint of an unconfirmed subscription again, which sends it a new token.
///
/// The request includes the settings, because it creates a subscription if the old one has just
/// expired or has another password. SNS rejects settings that differ from the stored ones, and those
/// can be changed only after the confirmation.
pub(crate) async fn request_confirmation(
    client: &Client,
    topic_arn: &str,
    settings: &Settings,
) -> Result<(), RequestFailed> {
    match create(client, topic_arn, settings).await {
        Err(failure)
            if failure
                .error
                .to_string()
                .contains("already exists with different attributes") =>
        {
            let mut endpoint = Settings::default();
            for key in ["queue", "url", "function"] {
                endpoint.set(key, settings.text(key));
            }
            create(client, topic_arn, &endpoint).await
        }
        requested => requested,
    }
}

pub(crate) async fn update(
    client: &Client,
    arn: &str,
    settings: &Settings,
    keys: &[&str],
) -> Result<(), RequestFailed> {
    let mut changes = Vec::from_iter(attributes::from_settings(
        Kind::Subscription,
        settings,
        keys,
    ));
    // Each request sets one attribute and must leave a valid subscription. A nested filter needs the
    // body scope, and some content types need raw delivery.
    changes.sort_by_key(|(_, value)| match value.as_str() {
        "MessageBody" | "true" => 0,
        "MessageAttributes" | "false" => 2,
        _ => 1,
    });
    for (name, value) in changes {
        let value = if value.is_empty() && name == "FilterPolicy" {
            "{}"
        } else {
            &value
        };
        let query = Query::new("SetSubscriptionAttributes", "SubscriptionArn", arn);
        query
            .with("AttributeName", &name)
            .with("AttributeValue", value)
            .send(client)
            .await?;
    }
    Ok(())
}
