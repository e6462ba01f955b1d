#![allow(clippy::expect_used, reason = "only used in tests")]

use std::sync::LazyLock;

use http::Request;
use squorum_proto::topic::SigningKey;
use squorum_records::Change;
use squorum_topics::{FilterPolicy, Filterable, Signer, records};

use super::FuzzHarness;

/// Maximum number of lines to read from each fuzz input.
const LINES_MAX: usize = 8;
/// Requests that set up a topic and a subscription before each fuzz input is run. Any missing
/// parameters are filled in from `DEFAULTS`.
const SETUP: [&str; 2] = [
    "Action=CreateTopic&Name=t&Attributes.entry.1.key=SignatureVersion&Attributes.entry.1.value=2",
    "Action=Subscribe&Attributes.entry.1.key=RawMessageDelivery&Attributes.entry.1.value=true",
];
const DEFAULTS: &str = "Version=2010-03-31&TopicArn=arn:aws:sns:us-east-1:000000000000:t&Protocol=sqs&\
    Endpoint=arn:aws:sqs:us-east-1:000000000000:orders&ResourceArn=arn:aws:sns:us-east-1:000000000000:t";

static KEY: LazyLock<SigningKey> =
    LazyLock::new(|| Signer::generate().expect("failed to generate a signing key"));

impl FuzzHarness {
    /// Sends each line of the input as an SNS request. If the input starts with `{`, the first line
    /// is instead parsed as a filter policy and matched against the remaining lines.
    pub fn sns(&self, input: &[u8]) {
        let lines: Vec<_> = input.split(|byte| *byte == b'\n').take(LINES_MAX).collect();
        match input.first() {
            Some(b'{') => check_filter_policy(&String::from_utf8_lossy(lines[0]), &lines[1..]),
            _ => self.runtime.block_on(self.run_sns_requests(&lines)),
        }
    }

    async fn run_sns_requests(&self, forms: &[&[u8]]) {
        let key = Change::default().overwrite(&records::signing_key(), &*KEY);
        self.service
            .commit(key)
            .await
            .expect("failed to store the signing key");
        let request =
            Request::post("/").header("Content-Type", "application/x-www-form-urlencoded");
        let (head, ()) = request
            .body(())
            .expect("failed to build the request")
            .into_parts();
        let mut subscription = String::new();
        for form in SETUP.map(str::as_bytes).iter().chain(forms) {
            let body = [
                format!("{DEFAULTS}&SubscriptionArn={subscription}&").as_bytes(),
                form,
            ]
            .concat()
            .into();
            let response = self.front_end.respond_locally(&head, &body).await;
            let text = String::from_utf8_lossy(&response.body);
            assert!(
                response.status < 500 && text.starts_with('<'),
                "{}: {text}",
                response.status
            );
            if let Some((_, rest)) = text.split_once("<SubscriptionArn>") {
                subscription = rest.chars().take_while(|it| *it != '<').collect();
            }
        }
    }
}

/// Checks that compacting a filter policy for storage does not change which messages it matches.
fn check_filter_policy(text: &str, bodies: &[&[u8]]) {
    let Ok(Some(policy)) = FilterPolicy::parse(text) else {
        return;
    };
    let stored = FilterPolicy::parse(&FilterPolicy::compact(text));
    let stored = stored
        .ok()
        .flatten()
        .expect("the compact policy should parse");
    for body in bodies.iter().map(|body| Filterable::from_body(body)) {
        assert_eq!(policy.matches(&body), stored.matches(&body));
    }
}
