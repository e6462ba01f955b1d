//! Confirmation of subscriptions.
//!
//! When a caller subscribes a URL, or a queue that belongs to another account, we first send a
//! confirmation token to that endpoint. The endpoint receives no notifications until someone passes
//! the token to `ConfirmSubscription`.
//!
//! The token consists of random bytes followed by the subscription ARN, encoded in hexadecimal. We
//! store only a digest of the token.

use std::sync::Arc;

use bytes::Bytes;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use squorum_proto::topic::{ConfirmationToken, Notification, Subscription};
use squorum_records::Change;
use squorum_records::TypedRecords;
use squorum_topics::notification::{Confirmation, ConfirmationKind};
use squorum_topics::{
    Publication, Publish, Recipient, SubscriptionArn, SubscriptionId, TopicArn, records,
};
use squorum_types::QueueArn;
use squorum_types::service::{Authorized, QueueInfo};

use super::ActionResult;
use crate::hex::hex;
use crate::sns::Context;
use crate::sns::delivery::DeliveryFailure;
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
use crate::sns::xml::text;

const RANDOM_BYTES: usize = 32;
const TOKEN_LIFETIME_MS: u64 = 48 * 60 * 60 * 1000;
/// Maximum number of tokens per subscription. Issuing another token invalidates the oldest one.
const TOKENS_MAX: usize = 16;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    token: String,
    authenticate_on_unsubscribe: String,
}

/// Extracts the subscription ARN from a token, without verifying the token.
pub(in crate::sns) fn subscription_of_token(token: &str) -> Result<SubscriptionArn, SnsError> {
    let token = decode_hex(token).ok_or(SnsError::Invalid("Invalid token"))?;
    let arn = token.get(RANDOM_BYTES..);
    let arn = arn.and_then(|arn| SubscriptionArn::parse(str::from_utf8(arn).ok()?));
    arn.ok_or_else(|| invalid("Token"))
}

pub(super) async fn confirm(context: &Context<'_>, request: Request) -> ActionResult {
    let unknown = || invalid("Token");
    let arn = subscription_of_token(&request.token)?;
    let digest = digest_of(&decode_hex(&request.token).ok_or_else(unknown)?);
    let plan = || {
        let Some((topic, mut subscription)) = context.find_subscription()? else {
            // There is no active subscription. If its record still exists, the subscription must
            // have expired, along with its token. In that case, report an invalid token rather than
            // a missing subscription.
            let record = context
                .service
                .read(&records::subscription(&arn.to_string()))?;
            return Err(record.map_or(SnsError::NotFound("Subscription"), |_| unknown()));
        };
        let (is_pending, now) = (records::is_pending(&subscription), context.service.now());
        let mut tokens = subscription.tokens.iter_mut();
        match tokens
            .find(|it| it.digest == digest && it.expires_at_ms > now.0)
            .ok_or_else(unknown)?
        {
            token if token.has_confirmed => return Ok((Change::default(), ())),
            token if is_pending => token.has_confirmed = true,
            _ => return Err(SnsError::Forbidden("Subscription already confirmed")),
        }
        (subscription.pending_until_ms, subscription.is_deactivated) = (0, false);
        subscription.is_authenticated = context.caller.is_signed()
            && request
                .authenticate_on_unsubscribe
                .eq_ignore_ascii_case("true");
        Ok((
            records::put_subscription(topic.change(), &topic.arn, &subscription),
            (),
        ))
    };
    context.service.update(plan).await?;
    Ok(vec![text("SubscriptionArn", arn)])
}

/// Issues a new confirmation token and marks the subscription as pending. Earlier tokens remain
/// valid.
pub(super) fn new_token(context: &Context<'_>, subscription: &mut Subscription) -> String {
    let mut token = vec![0; RANDOM_BYTES];
    context.service.entropy().fill(&mut token);
    token.extend(subscription.arn.bytes());
    let expires_at_ms = context.service.now().plus_ms(TOKEN_LIFETIME_MS).0;
    if subscription.tokens.len() == TOKENS_MAX {
        subscription.tokens.remove(0);
    }
    subscription.tokens.push(ConfirmationToken {
        digest: digest_of(&token),
        expires_at_ms,
        has_confirmed: false,
    });
    subscription.pending_until_ms = expires_at_ms;
    hex(&token)
}

/// Sends a confirmation token to a subscribed queue or a delivery queue.
pub(super) async fn send_token(
    context: &Context<'_>,
    topic: &Topic,
    queue: Authorized<Arc<QueueInfo>>,
    kind: ConfirmationKind,
    token: String,
) -> Result<(), SnsError> {
    let (id, at, version) = (
        context.new_id(),
        context.service.now(),
        topic.signature_version(),
    );
    let (topic_arn, base_url) = (topic.arn.to_string(), context.base_url.to_owned());
    let document =
        context
            .sns
            .signing
            .sign(context.service, context.caller.claimant(), move |signer| {
                Confirmation {
                    kind,
                    id,
                    topic_arn: &topic_arn,
                    token: &token,
                    base_url: &base_url,
                    at,
                }
                .document(signer, version)
            });
    let document = document.await?;
    let fifo_id = if queue.name.is_fifo() {
        id.to_string()
    } else {
        String::new()
    };
    let publications = vec![Publication {
        id,
        notification: Notification {
            message: document.into(),
            topic_arn: topic.arn.to_string(),
            confirmation_type: match queue.name.is_internal() {
                true => kind.type_name().to_owned(),
                false => String::new(),
            },
            ..Notification::default()
        },
        attributes: Bytes::new(),
        group_id: fifo_id.clone(),
        deduplication_id: fifo_id,
        trace_header: String::new(),
        deduplication_hash: None,
        deliver_at: None,
        recipients: vec![Recipient {
            queue,
            subscription: SubscriptionId::default(),
            is_raw: true,
            cause: None,
        }],
    }];
    let publish = context.target.as_ref().map(|_| Publish {
        topic_id: topic.id(),
        shard: topic.shard(),
        deduplication_key: topic.record.value.deduplication_key,
        publications,
    });
    context.service.publish(context.caller, publish).await?;
    Ok(())
}

/// Looks up the queue that a confirmation message should go to. Returns `None` if the queue does
/// not accept messages from the topic, and fails if the KMS denies access to the queue's key.
pub(super) async fn recipient(
    context: &Context<'_>,
    topic: &TopicArn,
    queue: &QueueArn,
) -> Result<Option<Authorized<Arc<QueueInfo>>>, SnsError> {
    match context.publisher().recipient(topic, queue, true).await? {
        Err(DeliveryFailure::KeyDenied(rejection)) => {
            let queue = queue.name.to_string();
            Err(SnsError::KeyDenied { rejection, queue })
        }
        recipient => Ok(recipient.ok()),
    }
}

fn digest_of(token: &[u8]) -> Bytes {
    Sha256::digest(token).to_vec().into()
}

fn decode_hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    let byte = |pair: &[u8]| u8::try_from(digit(&pair[0])? * 16 + digit(pair.get(1)?)?).ok();
    text.as_bytes().chunks(2).map(byte).collect()
}
