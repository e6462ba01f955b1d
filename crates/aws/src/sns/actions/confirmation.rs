//! A queue of another account gets a token, and nothing else until somebody shows it.
//!
//! A token is random bytes and the subscription's ARN, in hexadecimal. Only its digest is kept.

use bytes::Bytes;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use squorum_identities::Change;
use squorum_proto::topic::{ConfirmationToken, Notification, Subscription};
use squorum_topics::notification::Confirmation;
use squorum_topics::{Publication, Publish, Recipient, SubscriptionArn, SubscriptionId, records};
use squorum_types::QueueArn;

use super::{Answer, subscriptions};
use crate::backend::Backend;
use crate::hex::hex;
use crate::sns::call::Wish;
use crate::sns::delivery::Obstacle;
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
use crate::sns::xml::text;
use crate::sns::{Action, Call};

const RANDOM_BYTES: usize = 32;
const LIFE_MS: u64 = 48 * 60 * 60 * 1000;
/// Of one subscription; a further one ends the oldest.
const TOKENS_MAX: usize = 16;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    topic_arn: String,
    token: String,
    authenticate_on_unsubscribe: String,
}

pub(super) async fn confirm(call: &Call<'_, impl Backend>, request: Request) -> Answer {
    call.topic_arn(&request.topic_arn)
        .map_err(|_| invalid("Topic"))?;
    let token = of_hex(&request.token).ok_or(SnsError::Invalid("Invalid token"))?;
    let unknown = || invalid("Token");
    let arn = token
        .get(RANDOM_BYTES..)
        .and_then(|arn| SubscriptionArn::parse(str::from_utf8(arn).ok()?));
    let (arn, digest) = (arn.ok_or_else(unknown)?, digest_of(&token));
    let plan = || {
        let Some((topic, mut subscription)) = subscriptions::read(call, &arn)? else {
            // A record that is still there has expired, and its token with it.
            let record = call
                .service
                .read(&records::subscription(&arn.to_string()))?;
            return Err(record.map_or(SnsError::NotFound("Subscription"), |_| unknown()));
        };
        if call.is_signed() {
            let wish = Wish {
                account: Some(&call.caller.account),
                ..Action::ConfirmSubscription.into()
            };
            call.authorize(&topic.arn, Some(&topic), wish)?;
        }
        let (is_pending, now) = (records::is_pending(&subscription), call.service.now());
        let mut tokens = subscription.tokens.iter_mut();
        match tokens
            .find(|it| it.digest == digest && it.expires_at_ms > now.0)
            .ok_or_else(unknown)?
        {
            token if token.has_confirmed => return Ok((Change::default(), ())),
            token if is_pending => token.has_confirmed = true,
            _ => return Err(SnsError::Forbidden("Subscription already confirmed")),
        }
        subscription.pending_until_ms = 0;
        subscription.is_authenticated = call.is_signed()
            && request
                .authenticate_on_unsubscribe
                .eq_ignore_ascii_case("true");
        Ok((
            records::put_subscription(topic.change(), &topic.arn, &subscription),
            (),
        ))
    };
    call.change(plan).await?;
    Ok(vec![text("SubscriptionArn", arn)])
}

/// Makes the subscription wait for this token, or for an earlier one.
pub(super) fn new_token(call: &Call<'_, impl Backend>, subscription: &mut Subscription) -> String {
    let mut token = vec![0; RANDOM_BYTES];
    call.service.entropy().fill(&mut token);
    token.extend(subscription.arn.bytes());
    let expires_at_ms = call.service.now().plus_ms(LIFE_MS).0;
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

/// Sends the token to the queue, if that takes the topic's messages.
pub(super) async fn ask(
    call: &Call<'_, impl Backend>,
    topic: &Topic,
    wish: Wish<'_>,
    queue: &QueueArn,
    token: String,
) -> Result<(), SnsError> {
    let (id, at, version) = (call.new_id(), call.service.now(), topic.signature_version());
    let (topic_arn, base_url) = (topic.arn.to_string(), call.base_url.to_owned());
    let document = call.sns.signing.sign(call.service, move |signer| {
        Confirmation {
            id,
            topic_arn: &topic_arn,
            token: &token,
            base_url: &base_url,
            at,
        }
        .document(signer, version)
    });
    let document = document.await?;
    let recipient = match call.recipient(&topic.arn, queue, true).await? {
        Ok(recipient) => recipient,
        Err(Obstacle::KeyRefused(refusal)) => {
            let queue = queue.name.to_string();
            return Err(SnsError::KeyRefused { refusal, queue });
        }
        Err(_) => return Ok(()),
    };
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
            ..Notification::default()
        },
        attributes: Bytes::new(),
        group_id: fifo_id.clone(),
        deduplication_id: fifo_id,
        trace_header: String::new(),
        deduplication_hash: None,
        recipients: vec![Recipient {
            queue: recipient,
            subscription: SubscriptionId::default(),
            is_raw: true,
        }],
    }];
    let allowed = call.authorize(&topic.arn, Some(topic), wish)?;
    let publish = allowed.map(|()| Publish {
        topic_id: topic.id(),
        publications,
    });
    call.service.publish(call.caller, publish).await?;
    Ok(())
}

fn digest_of(token: &[u8]) -> Bytes {
    Sha256::digest(token).to_vec().into()
}

fn of_hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    let byte = |pair: &[u8]| u8::try_from(digit(&pair[0])? * 16 + digit(pair.get(1)?)?).ok();
    text.as_bytes().chunks(2).map(byte).collect()
}
