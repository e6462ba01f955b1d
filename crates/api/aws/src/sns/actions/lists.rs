//! Actions that list topics and subscriptions. Results are sorted by ARN, and the pagination token
//! encodes the last ARN on the page.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use prost::Message;
use serde::Deserialize;
use squorum_functions::{mask_password, mask_secrets};
use squorum_proto::topic::{Subscription, Topic};
use squorum_records::RecordKey;
use squorum_records::TypedRecords;
use squorum_topics::{TopicArn, records};

use super::ActionResult;
use crate::sns::Context;
use crate::sns::error::{SnsError, invalid};
use crate::sns::target::may_read_attributes;
use crate::sns::xml::{Element, list, text};

const PAGE_LENGTH: usize = 100;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    next_token: String,
}

pub(super) fn topics(context: &Context<'_>, request: &Request) -> ActionResult {
    let prefix = TopicArn::prefix(&context.caller.region, &context.caller.account);
    let (topics, token) = page(context, request, &prefix, records::topic, |it: &Topic| {
        &it.arn
    })?;
    let topics = topics
        .into_iter()
        .map(|topic| vec![text("TopicArn", topic.arn)]);
    Ok([list("Topics", topics)].into_iter().chain(token).collect())
}

pub(super) fn subscriptions(context: &Context<'_>, request: &Request) -> ActionResult {
    let key = |arn: &str| {
        records::owned_subscription(&context.caller.region, context.caller.account.as_str(), arn)
    };
    let (arns, token) = page(context, request, "arn:", key, String::as_str)?;
    let mut found = Vec::new();
    for arn in arns {
        found.extend(
            context
                .service
                .get(&records::subscription(&arn))?
                .map(|record| record.value),
        );
    }
    Ok([render(context, &found)?]
        .into_iter()
        .chain(token)
        .collect())
}

pub(super) fn subscriptions_of_topic(context: &Context<'_>, request: &Request) -> ActionResult {
    let topic = context.topic()?;
    let prefix = format!("{}:", topic.arn);
    let (found, token) = page(
        context,
        request,
        &prefix,
        records::subscription,
        |it: &Subscription| &it.arn,
    )?;
    Ok([render(context, &found)?]
        .into_iter()
        .chain(token)
        .collect())
}

/// Returns one page of the records whose ARNs start with `prefix`, along with a pagination token if
/// more records remain.
fn page<T: Message + Default>(
    context: &Context<'_>,
    request: &Request,
    prefix: &str,
    key: impl Fn(&str) -> RecordKey,
    arn: fn(&T) -> &str,
) -> Result<(Vec<T>, Option<Element<'static>>), SnsError> {
    let after = match URL_SAFE_NO_PAD
        .decode(&request.next_token)
        .map(String::from_utf8)
    {
        _ if request.next_token.is_empty() => None,
        // Check that the token has the expected prefix. Otherwise, a forged token could start the
        // listing in another account's records.
        Ok(Ok(last)) if last.starts_with(prefix) => Some(key(&last)),
        _ => return Err(invalid("NextToken")),
    };
    let found = context
        .service
        .list::<T>(&key(prefix), after.as_ref(), PAGE_LENGTH + 1)?;
    let last = (found.len() > PAGE_LENGTH).then(|| arn(&found[PAGE_LENGTH - 1].value));
    let token = last.map(|last| text("NextToken", URL_SAFE_NO_PAD.encode(last)));
    Ok((
        found
            .into_iter()
            .take(PAGE_LENGTH)
            .map(|record| record.value)
            .collect(),
        token,
    ))
}

fn render(
    context: &Context<'_>,
    subscriptions: &[Subscription],
) -> Result<Element<'static>, SnsError> {
    let now = context.service.now();
    let active = subscriptions
        .iter()
        .filter(|it| !records::has_expired(it, now));
    let members = active.map(|it| {
        let (topic, _) = it.arn.rsplit_once(':').unwrap_or_default();
        let arn = if it.is_deactivated {
            "Deleted"
        } else if records::is_pending(it) {
            "PendingConfirmation"
        } else {
            &it.arn
        };
        let endpoint = if records::is_http(it) && may_read_attributes(context.call, &it.arn)? {
            mask_password(&records::endpoint_of(context.service, it)?)
        } else {
            mask_secrets(&it.endpoint)
        };
        Ok(vec![
            text("Owner", &it.owner),
            text("Protocol", records::protocol_name(it.protocol())),
            text("Endpoint", endpoint),
            text("SubscriptionArn", arn),
            text("TopicArn", topic),
        ])
    });
    let members: Vec<_> = members.collect::<Result<_, SnsError>>()?;
    Ok(list("Subscriptions", members))
}
