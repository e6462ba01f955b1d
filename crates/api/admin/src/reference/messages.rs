//! The documentation of the routes that read messages and act on them.

use squorum_admin_api::groups::GroupsPage;
use squorum_admin_api::message_actions::{MessageResults, MessageSelection};
use squorum_admin_api::messages::MessagesPage;

use super::routes::{ACCOUNT, QUEUE, REGION, RouteDoc, route};

fn action(name: &'static str, purpose: &'static str) -> RouteDoc {
    route(name, purpose)
        .parameters(&[ACCOUNT, QUEUE, REGION])
        .request::<MessageSelection>()
        .response::<MessageResults>()
}

pub(super) fn routes() -> Vec<RouteDoc> {
    [peek(), actions(), groups()]
        .into_iter()
        .flatten()
        .collect()
}

#[rustfmt::skip]
fn peek() -> Vec<RouteDoc> {
    vec![
        route("GET /queues/{account}/{name}/messages", "Reads messages without receiving them.")
            .details("Peeking does not change receive counts, visibility timeouts or message order. \
                 Each request is recorded in the audit log. The request is denied if an \
                 identity policy or the queue's policy denies `sqs:ReceiveMessage` to the \
                 caller.\n\nMessages are returned one partition at a time. Within a partition, \
                 messages that have neither a delay nor a tenant are returned first, in the \
                 order in which they were sent. The remaining messages follow, also in the \
                 order in which they were sent. If a message stays in the queue while you page \
                 through the results, it appears exactly once.\n\nThe node ends a page after \
                 it has reached the time limit, scanned 50,000 messages or collected 2 MiB of \
                 content. This means that a page can be empty even though there are more \
                 matching messages. Keep requesting pages until `next_token` is null. If you \
                 specify several filters, a message must match all of them.")
            .parameters(&[
                ACCOUNT,
                QUEUE,
                REGION,
                ("state", "The state of the messages to return: `visible`, `in-flight`, `delayed` or `all`. Defaults to \
                     `all` if `id` is set, and to `visible` otherwise."),
                ("id", "Returns only the message with this ID. The search needs no decryption, and \
                     ends when the message is found."),
                ("limit", "The maximum number of messages to return, from 1 to 1,000. Defaults to 10."),
                ("time_limit_ms", "The time after which the page ends, from 50 to 2,000. Defaults to \
                     2,000. Use a low value to show the progress of a search."),
                ("token", "To fetch the next page, set this to the `next_token` value from the \
                     previous response."),
                ("body", "Returns only messages whose body contains this text."),
                ("attribute.NAME", "Returns only messages in which the attribute `NAME` has exactly this \
                     value. Both message attributes and system attributes can be matched. \
                     Specify binary values in base64. Can be repeated."),
            ])
            .response::<MessagesPage>(),
    ]
}

#[rustfmt::skip]
fn actions() -> Vec<RouteDoc> {
    vec![
        action("POST /queues/{account}/{name}/messages/delete", "Deletes selected messages.")
            .details("A message can be deleted in any state, and from any place in its FIFO group. \
                 Messages that are in flight are skipped unless `include_in_flight` is set.\n\n\
                 The following also applies to releases and redrives. The response has status \
                 200 even if the action was not possible for some of the messages, so check each \
                 outcome. Repeating a request never deletes or moves a message twice. If the \
                 first attempt succeeded, the repeated one reports `not-found`. Each request is \
                 recorded in the audit log with its message IDs and outcomes. Below feature level \
                 9, the response has status 409."),
        action("POST /queues/{account}/{name}/messages/release", "Makes selected in-flight messages visible.")
            .details("The effect is the same as if the visibility timeout had expired. The receive \
                 count does not change."),
        action("POST /queues/{account}/{name}/messages/redrive", "Moves selected messages to another queue.")
            .details("Each message moves exactly once, even if nodes fail. As in a message move task, \
                 it arrives as a new message with a new ID and a receive count of 0. It loses any \
                 remaining delay, and stays encrypted with the same key. The queue does not have \
                 to be a dead-letter queue, but the destination must be of the same type and in \
                 the same region. If the destination is deleted while a message is on its way, \
                 the message returns to the end of the queue that it left.\n\nIn a FIFO queue, \
                 a message can only be redriven after all earlier messages of its group. The \
                 messages of a request are processed in sequence order, so you can select the \
                 first few messages of a group together.\n\nThe caller also needs \
                 `sqs:SendMessage` on each destination. Without it, a request that names a \
                 `destination` fails with status 403. If the request names none, the affected \
                 messages have the outcome `denied`."),
    ]
}

#[rustfmt::skip]
fn groups() -> Vec<RouteDoc> {
    vec![
        route("GET /queues/{account}/{name}/groups", "Lists the message groups of a FIFO queue.")
            .details("Groups are returned one partition at a time, and are sorted by ID within a \
                 partition. A page ends after about 2 seconds, so keep requesting pages until \
                 `next_token` is null. The request is authorized and audited like a peek. Below \
                 feature level 9, the node answers from its own replica, which can be slightly \
                 out of date.")
            .parameters(&[
                ACCOUNT,
                QUEUE,
                REGION,
                ("locked", "If `true`, returns only the groups whose first message is in flight."),
                ("limit", "The maximum number of groups to return, from 1 to 1,000. Defaults to 100."),
                ("token", "To fetch the next page, set this to the `next_token` value from the \
                     previous response."),
            ])
            .response::<GroupsPage>(),
    ]
}
