#![allow(clippy::unwrap_used)]

use std::time::Duration;

use aws_sigv4::http_request::{SignableBody, SignableRequest, SigningSettings, sign};
use aws_sigv4::sign::v4::SigningParams;

use super::*;

const SECRET: &str = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY";

fn credentials(session_token: Option<&'static str>) -> Credentials {
    Credentials {
        access_key_id: "AKIDEXAMPLE".to_owned(),
        secret_access_key: SECRET.to_owned(),
        session_token: session_token.map(str::to_owned),
        region: "us-east-1".to_owned(),
    }
}

fn signed_by_the_sdk(
    credentials: &Credentials,
    time: SystemTime,
    endpoint: &Endpoint,
    body: &[u8],
) -> String {
    let identity = aws_credential_types::Credentials::new(
        &credentials.access_key_id,
        &credentials.secret_access_key,
        credentials.session_token.clone(),
        None,
        "test",
    )
    .into();
    let params = SigningParams::builder()
        .identity(&identity)
        .region(&credentials.region)
        .name("sqs")
        .time(time)
        .settings(SigningSettings::default())
        .build()
        .unwrap();
    let host = endpoint.host.as_str();
    let headers = [
        ("content-type", "application/x-amz-json-1.0"),
        ("host", host),
        ("x-amz-target", Action::SendMessage.target()),
    ];
    let url = format!("http://{host}{}", endpoint.path);
    let body = SignableBody::Bytes(body);
    let request = SignableRequest::new("POST", url, headers.into_iter(), body).unwrap();
    let (instructions, _) = sign(request, &params.into()).unwrap().into_parts();
    let authorization = instructions
        .headers()
        .find(|(name, _)| *name == "authorization");
    authorization.unwrap().1.to_owned()
}

#[test]
fn every_request_is_signed_as_the_sdk_does_across_seconds_and_days() {
    let endpoint = Endpoint::parse("http://localhost:9324/000000000000/q").unwrap();
    for token in [None, Some("a/session+token==")] {
        let signer = Signer::new(credentials(token));
        for seconds in [
            1_440_938_160,
            1_440_938_160,
            1_440_938_161,
            1_441_000_000,
            0,
        ] {
            let time = UNIX_EPOCH + Duration::from_secs(seconds);
            for body in [b"{}".as_slice(), b"{\"MessageBody\":\"x\"}"] {
                let mut ours = Vec::new();
                signer.write_headers(&mut ours, time, &endpoint, Action::SendMessage, body);
                let theirs = signed_by_the_sdk(&signer.credentials, time, &endpoint, body);
                let date = AmzDate {
                    unix_seconds: seconds,
                };
                let token = token.map(|token| format!("X-Amz-Security-Token: {token}\r\n"));
                let token = token.unwrap_or_default();
                let expected = format!("X-Amz-Date: {date}\r\nAuthorization: {theirs}\r\n{token}");
                assert_eq!(String::from_utf8(ours).unwrap(), expected);
            }
        }
    }
}
