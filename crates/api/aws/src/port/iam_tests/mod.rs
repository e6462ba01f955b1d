//! Tests that IAM and STS requests get the same responses as they do from AWS.

#![allow(clippy::unwrap_used)]
#![allow(
    clippy::too_many_lines,
    reason = "tests contain long tables of expected responses"
)]

mod permissions;
mod policies;
mod roles;
mod sessions;
mod users;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use squorum_audit::AuditLog;
use squorum_aws_control::{iam, sts};
use squorum_identities::{Identities, enable_authentication, prepare};
use squorum_pipeline::Pipeline;
use squorum_sigv4::{Credentials, sign};
use squorum_types::AccountId;

use super::FrontEnd;
use crate::fake::{CounterEntropy, Fake};

const NOW_MS: u64 = 1_767_323_045_000;

/// A test account. Requests are signed as its root user by default.
struct Account {
    identities: Arc<Fake>,
    front_end: FrontEnd,
    root: Credentials,
}

impl Account {
    async fn new() -> Account {
        let identities = Arc::new(Fake::default());
        identities.identities.now.store(NOW_MS, Ordering::Relaxed);
        let account = AccountId::parse("111122223333").unwrap();
        let key = prepare(&*identities, [account].into())
            .await
            .unwrap()
            .pop()
            .unwrap();
        enable_authentication(&*identities).await.unwrap();
        let pipeline = Arc::new(Pipeline::new(Arc::default(), AuditLog::disabled()));
        let entropy = Arc::new(CounterEntropy::default());
        Account {
            front_end: FrontEnd::new(identities.clone(), pipeline, entropy, None),
            identities,
            root: Credentials {
                access_key_id: key.access_key_id,
                secret: key.secret,
                token: None,
            },
        }
    }

    /// Returns the body of a successful response, or the code and message of an error.
    async fn call_as(&self, credentials: &Credentials, form: &str) -> String {
        let response = self.respond(credentials, form).await;
        match response.error {
            Some((code, message)) => format!("{code}: {message}"),
            None => String::from_utf8(response.body.to_vec()).unwrap(),
        }
    }

    async fn respond(
        &self,
        credentials: &Credentials,
        form: &str,
    ) -> squorum_aws_protocol::Response {
        let (service, body) = match form.contains(sts::VERSION) {
            true => (sts::SERVICE, form.to_owned()),
            false => (iam::SERVICE, format!("Version={}&{form}", iam::VERSION)),
        };
        let request = http::Request::post("/")
            .header("Host", "localhost")
            .header("Content-Type", "application/x-www-form-urlencoded");
        let (mut head, ()) = request.body(()).unwrap().into_parts();
        sign(
            &mut head,
            body.as_bytes(),
            credentials,
            "us-east-1",
            service,
            NOW_MS,
        );
        self.front_end.respond_locally(&head, &body.into()).await
    }

    async fn call(&self, form: &str) -> String {
        self.call_as(&self.root, form).await
    }

    /// Creates an access key for a user.
    async fn create_access_key(&self, user: &str) -> Credentials {
        let form = format!("Action=CreateAccessKey&UserName={user}");
        credentials_in(&self.call(&form).await)
    }

    async fn allow(&self, subject: &str, action: &str) {
        let policy =
            format!(r#"{{"Statement":{{"Effect":"Allow","Action":"{action}","Resource":"*"}}}}"#);
        let form = format!(
            "Action={subject}&PolicyName=p&PolicyDocument={}",
            encoded(&policy)
        );
        let put = self.call(&form).await;
        assert!(put.contains("PolicyResponse"), "{put}");
    }

    /// Sends the requests in order, and asserts that each response contains the expected string.
    async fn assert_responses(&self, calls: &[(&str, &str)]) {
        for (form, expected) in calls {
            let response = self.call(form).await;
            assert!(
                response.contains(expected),
                "{form}\n{response}\n{expected}"
            );
        }
    }
}

/// Returns the credentials in a response.
fn credentials_in(response: &str) -> Credentials {
    let element = |name| between(response, name, "<").to_owned();
    Credentials {
        access_key_id: element("<AccessKeyId>"),
        secret: element("<SecretAccessKey>"),
        token: response
            .contains("<SessionToken>")
            .then(|| element("<SessionToken>")),
    }
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let (_, rest) = text
        .split_once(start)
        .unwrap_or_else(|| panic!("{start} not found in {text}"));
    rest.split_once(end).unwrap().0
}

/// Percent-encodes a form value.
fn encoded(text: &str) -> String {
    percent_encoding::utf8_percent_encode(text, percent_encoding::NON_ALPHANUMERIC).to_string()
}
