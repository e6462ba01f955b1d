#![allow(clippy::expect_used, reason = "only used in tests")]

use squorum_aws_control::{iam, sts};
use squorum_identities::{enable_authentication, prepare};
use squorum_sigv4::{Credentials, sign};

use super::FuzzHarness;

/// Maximum number of requests to send for one fuzz input. Each line of the input is a request.
const LINES_MAX: usize = 16;

/// Setup requests that run before each input.
const SETUP: [&str; 4] = [
    "Action=CreateUser&UserName=ana",
    "Action=CreateAccessKey&UserName=ana",
    "Action=CreatePolicy&PolicyName=p&PolicyDocument={\"Version\":\"2012-10-17\",\"Statement\":{\"Effect\":\
     \"Allow\",\"Action\":\"sqs:*\",\"Resource\":\"*\"}}",
    "Action=CreateRole&RoleName=r&AssumeRolePolicyDocument={\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\
     \"*\",\"Action\":\"sts:AssumeRole\"}}",
];

impl FuzzHarness {
    /// Sends each line of the input as an IAM or STS request. The account starts with one user, one
    /// role and one managed policy.
    pub fn iam_query(&self, input: &[u8]) {
        self.runtime.block_on(self.run_iam_requests(input));
    }

    async fn run_iam_requests(&self, input: &[u8]) {
        let keys = prepare(&*self.service, Default::default()).await;
        let key = keys.expect("failed to create the root keys").remove(0);
        enable_authentication(&*self.service)
            .await
            .expect("authentication");
        let root = credentials(&key.access_key_id, &key.secret);
        let mut ana = None;
        let setup = SETUP.iter().map(|form| form.as_bytes());
        for form in setup.chain(input.split(|byte| *byte == b'\n').take(LINES_MAX)) {
            // STS requests are signed as a user, because the root user cannot assume roles.
            let (service, version, accept, signer) = match (form.first(), &ana) {
                (Some(b's'), Some(ana)) => (sts::SERVICE, sts::VERSION, "*/*", ana),
                (Some(b'j'), _) => (iam::SERVICE, iam::VERSION, "application/json", &root),
                _ => (iam::SERVICE, iam::VERSION, "*/*", &root),
            };
            let body = [form, b"&Version=", version.as_bytes()].concat();
            let request = http::Request::post("/")
                .header("Host", "localhost")
                .header("Accept", accept)
                .header("Content-Type", "application/x-www-form-urlencoded");
            let (mut head, ()) = request
                .body(())
                .expect("failed to build the request")
                .into_parts();
            sign(
                &mut head,
                &body,
                signer,
                "us-east-1",
                service,
                self.service.now().0,
            );
            let response = self.front_end.respond_locally(&head, &body.into()).await;
            let text = String::from_utf8_lossy(&response.body);
            assert!(response.status < 500, "{}: {text}", response.status);
            assert!(
                text.starts_with(['<', '{']),
                "the response is neither XML nor JSON"
            );
            let element = |name| Some(text.split_once(name)?.1.split_once('<')?.0);
            let key = element("<AccessKeyId>").zip(element("<SecretAccessKey>"));
            ana = ana.or(key.map(|(id, secret)| credentials(id, secret)));
        }
        assert!(ana.is_some(), "the setup requests were rejected");
    }
}

fn credentials(access_key_id: &str, secret: &str) -> Credentials {
    Credentials {
        access_key_id: access_key_id.to_owned(),
        secret: secret.to_owned(),
        token: None,
    }
}
