//! Formats peeked messages as a table with one row per message.

use squorum_admin_api::causes::CauseKind;
use squorum_admin_api::messages::{Message, MessageState, MessagesPage};
use squorum_client::table;
use squorum_types::Timestamp;

use super::duration::duration;

/// Maximum number of body characters to show, so that each message fits on one line.
const BODY_CHARACTERS_MAX: usize = 60;
const CAUSE_CHARACTERS_MAX: usize = 40;
const UNREADABLE_LINES_MAX: usize = 10;

pub(super) fn text(page: &MessagesPage, now: Timestamp) -> String {
    let mut text = String::new();
    if page.messages.is_empty() {
        let kind = if page.unreadable.is_empty() {
            ""
        } else {
            "readable "
        };
        text.push_str(&format!(
            "No {kind}messages found ({} scanned).\n",
            page.scanned
        ));
    } else {
        text.push_str(&messages(&page.messages, now));
    }
    for message in page.unreadable.iter().take(UNREADABLE_LINES_MAX) {
        let id = message.message_id.as_deref().unwrap_or("(unknown ID)");
        text.push_str(&format!("Cannot read message {id}: {}\n", message.reason));
    }
    if let more @ 1.. = page.unreadable.len().saturating_sub(UNREADABLE_LINES_MAX) {
        text.push_str(&format!("{more} more messages could not be read.\n"));
    }
    if let Some(token) = &page.next_token {
        text.push_str(&format!("To show the next page, add --token {token}\n"));
    }
    text
}

fn messages(all: &[Message], now: Timestamp) -> String {
    let cause_of = |message: &Message| message.cause.as_ref().map(|it| cause(it.kind, &it.text));
    let has_causes = all.iter().any(|it| it.cause.is_some());
    let mut header = vec!["MESSAGE ID", "SENT", "RECEIVES", "GROUP", "VISIBLE"];
    header.extend(has_causes.then_some("CAUSE"));
    header.push("BODY");
    let mut table = table::plain(&header);
    for message in all {
        let cause = cause_of(message).unwrap_or_else(|| "-".to_owned());
        let mut cells = Vec::from(row(message, now));
        cells.extend(has_causes.then(|| shortened(&cause, CAUSE_CHARACTERS_MAX)));
        cells.push(body(message));
        table.add_row(cells);
    }
    let mut text = table::text(&table);
    // Only the start of an error fits into the table.
    if let [only] = all {
        text.extend(cause_of(only).map(|cause| format!("Cause: {cause}\n")));
    }
    text
}

/// Describes the way in which the last delivery of a dead letter ended.
pub(super) fn cause(kind: CauseKind, error: &str) -> String {
    match error {
        "" => kind.text().to_owned(),
        _ => format!("{}: {error}", kind.text()),
    }
}

fn row(message: &Message, now: Timestamp) -> [String; 5] {
    let attribute = |name: &str| message.attributes.get(name).cloned().unwrap_or_default();
    let sent_at = attribute("SentTimestamp").parse().map_or(now, Timestamp);
    let visible = match message.visible_at {
        None => "now".to_owned(),
        Some(at_ms) => {
            let state = match message.state {
                MessageState::InFlight => " (in flight)",
                MessageState::Delayed => " (delayed)",
                _ => "",
            };
            format!("in {}{state}", duration(Timestamp(at_ms).ms_since(now)))
        }
    };
    let group = attribute("MessageGroupId");
    [
        message.message_id.clone(),
        format!("{} ago", duration(now.ms_since(sent_at))),
        attribute("ApproximateReceiveCount"),
        if group.is_empty() {
            "-".to_owned()
        } else {
            group
        },
        visible,
    ]
}

fn body(message: &Message) -> String {
    let text = message.body.as_ref().or(message.body_base64.as_ref());
    shortened(text.map_or("", String::as_str), BODY_CHARACTERS_MAX)
}

pub(super) fn shortened(text: &str, characters_max: usize) -> String {
    let prefix: String = text.chars().take(characters_max).collect();
    let is_truncated = text.chars().nth(characters_max).is_some();
    if is_truncated { prefix + "…" } else { prefix }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn message(body: &str, visible_at: Option<u64>, group: &str) -> Message {
        let mut attributes = BTreeMap::from([
            ("SentTimestamp".to_owned(), "1000".to_owned()),
            ("ApproximateReceiveCount".to_owned(), "2".to_owned()),
        ]);
        if !group.is_empty() {
            attributes.insert("MessageGroupId".to_owned(), group.to_owned());
        }
        Message {
            message_id: "id".to_owned(),
            body: Some(body.to_owned()),
            body_base64: None,
            md5_of_body: String::new(),
            state: visible_at.map_or(MessageState::Visible, |_| MessageState::Delayed),
            position: None,
            cause: None,
            attributes,
            message_attributes: BTreeMap::new(),
            visible_at,
            partition: 0,
        }
    }

    #[test]
    fn each_message_is_shown_on_one_line() {
        let page = MessagesPage {
            messages: vec![
                message("hello", None, ""),
                message("two\nlines \u{1b}[31m", Some(7_265_000), "g"),
                message(&"ü".repeat(61), Some(66_000), ""),
            ],
            next_token: Some("TOKEN".to_owned()),
            scanned: 9,
            unreadable: Vec::new(),
        };
        let long = "ü".repeat(60);
        let expected = format!(
            "\
 MESSAGE ID  SENT     RECEIVES  GROUP  VISIBLE   BODY
 id       1m4s ago  2         -      now       hello
 id       1m4s ago  2         g      in 2h0m (delayed)  two\\nlines \\u001b[31m
 id       1m4s ago  2         -      in 1s (delayed)  {long}…
To show the next page, add --token TOKEN
"
        );
        let words = |text: &str| -> Vec<Vec<String>> {
            let lines = text.lines();
            lines
                .map(|line| line.split_whitespace().map(str::to_owned).collect())
                .collect()
        };
        let output = squorum_client::output::render(&page, |page| text(page, Timestamp(65_000)));
        assert_eq!(words(&output), words(&expected));
        let empty = MessagesPage {
            scanned: 9,
            ..MessagesPage::default()
        };
        assert_eq!(
            text(&empty, Timestamp(0)),
            "No messages found (9 scanned).\n"
        );
    }

    #[test]
    fn durations_use_at_most_two_units() {
        for (ms, expected) in [
            (0, "0s"),
            (1, "1s"),
            (59_000, "59s"),
            (61_000, "1m1s"),
            (3_660_000, "1h1m"),
            (90_000_000, "1d1h"),
        ] {
            assert_eq!(duration(ms), expected);
        }
    }
}
