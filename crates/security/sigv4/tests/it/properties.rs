//! Property tests that sign random requests with both this crate and the AWS SDK for Rust.

use std::time::{Duration, UNIX_EPOCH};

use aws_sigv4::http_request::{SignableBody, SignableRequest, SignatureLocation, SigningSettings};
use aws_sigv4::sign::v4::SigningParams;
use http::header::{AUTHORIZATION, HeaderValue};
use http::request::Parts;
use http::{HeaderName, Request};
use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use proptest::prelude::*;
use squorum_sigv4::{Credentials, SignatureError, read_claim, sign};

use crate::verify;

const MINUTE_MS: u64 = 60_000;
const EXPIRES_SECONDS: u64 = 3_600;

/// Returns the proptest configuration. `short` is the number of cases to run, and is multiplied by
/// 100 if `SQUORUM_LONG` is set. A failing case is shrunk and printed.
fn runs(short: u32) -> ProptestConfig {
    ProptestConfig {
        cases: match std::env::var_os("SQUORUM_LONG") {
            Some(_) => short * 100,
            None => short,
        },
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

#[derive(Clone, Debug)]
struct Case {
    request: Request<Vec<u8>>,
    credentials: Credentials,
    region: String,
    service: String,
    now_ms: u64,
}

/// Derives a secret from the access key ID, so that changing the ID also changes the key that is
/// used for verification.
fn secret_of(access_key_id: &str) -> String {
    format!("secret of {access_key_id}")
}

fn query() -> impl Strategy<Value = String> {
    let parameters = prop::collection::btree_map("[a-zA-Z.1-9]{1,4}", ".{0,6}", 0..4);
    parameters.prop_map(|parameters| {
        let encode = |text: &str| percent_encode(text.as_bytes(), NON_ALPHANUMERIC).to_string();
        let pairs = parameters.iter().enumerate();
        // Encode spaces alternately as `+` and `%20`. The pairs are reversed below, so that they
        // are not already sorted.
        let pair = |(place, (name, value)): (usize, (&String, &String))| {
            let value = encode(value).replace("%20", ["+", "%20"][place % 2]);
            format!("{}{place}={value}", encode(name))
        };
        pairs.map(pair).rev().collect::<Vec<_>>().join("&")
    })
}

/// Generates test cases whose paths match the regular expression `path`.
fn cases(path: &'static str) -> impl Strategy<Value = Case> {
    let headers = prop::collection::vec(("(x-amz-|x-amzn-|)[a-e]{1,3}", "[ -~]{0,12}"), 0..4);
    let parts = (prop::sample::select(vec!["GET", "POST"]), path, query());
    let credentials = ("[A-Z2-7]{4,20}", prop::option::of("[A-Za-z0-9+/=]{1,40}"));
    let scope = ("[a-z]{2}-[a-z]{4}-[1-9]", "sqs|sns|sts|iam");
    let body = prop::collection::vec(any::<u8>(), 0..20);
    let now_ms = 1_000_000_000..4_000_000_000_000_u64;
    (parts, headers, body, credentials, scope, now_ms).prop_map(
        |((method, path, query), headers, body, (id, token), (region, service), now_ms)| {
            let uri = format!("{path}?{query}");
            let request = Request::builder()
                .method(method)
                .uri(uri.trim_end_matches('?'));
            let request = headers.into_iter().fold(request, |request, (name, value)| {
                request.header(name, value)
            });
            Case {
                request: request
                    .header("Host", "localhost:9324")
                    .body(body)
                    .expect("valid request"),
                credentials: Credentials {
                    secret: secret_of(&id),
                    access_key_id: id,
                    token,
                },
                region,
                service,
                now_ms,
            }
        },
    )
}

impl Case {
    fn signed_by_us(&self) -> Parts {
        let (mut head, body) = self.request.clone().into_parts();
        let (region, service) = (&self.region, &self.service);
        sign(
            &mut head,
            &body,
            &self.credentials,
            region,
            service,
            self.now_ms,
        );
        head
    }

    fn signed_by_the_sdk(&self, place: SignatureLocation) -> Parts {
        let Credentials {
            access_key_id,
            secret,
            token,
        } = &self.credentials;
        let identity =
            aws_credential_types::Credentials::new(access_key_id, secret, token.clone(), None, "")
                .into();
        let mut settings = SigningSettings::default();
        settings.signature_location = place;
        settings.expires_in = Some(Duration::from_secs(EXPIRES_SECONDS));
        let params = SigningParams::builder()
            .identity(&identity)
            .region(&self.region)
            .name(&self.service)
            .time(UNIX_EPOCH + Duration::from_millis(self.now_ms))
            .settings(settings);
        let params = params.build().expect("parameters").into();
        let headers = self.request.headers().iter();
        let headers = headers.map(|(name, value)| (name.as_str(), value.to_str().expect("text")));
        let uri = format!("http://localhost:9324{}", self.request.uri());
        let body = SignableBody::Bytes(self.request.body());
        let signable = SignableRequest::new(self.request.method().as_str(), uri, headers, body);
        let signed = aws_sigv4::http_request::sign(signable.expect("signable"), &params);
        let (instructions, _) = signed.expect("signed").into_parts();
        let mut request = self.request.clone();
        instructions.apply_to_request_http1x(&mut request);
        request.into_parts().0
    }

    fn verify(&self, head: &Parts, body: &[u8], now_ms: u64) -> Result<(), SignatureError> {
        let id = read_claim(head)?.map(|claim| claim.access_key_id.into_owned());
        verify(
            head,
            body,
            &secret_of(&id.unwrap_or_default()),
            &self.service,
            now_ms,
        )
    }
}

/// Returns a different byte to substitute for `byte`. The substitution changes the meaning of a
/// request no matter where in the request it is made.
fn other(byte: u8) -> u8 {
    match byte {
        b'0'..=b'8' | b'a'..=b'y' | b'A'..=b'Y' => byte + 1,
        _ => b'A' + u8::from(byte == b'A'),
    }
}

/// Returns many copies of a request, each with one small change. The changes include replacing a
/// byte of the URI or of a header, removing a header and adding a header.
fn changed(head: &Parts) -> Vec<Parts> {
    let mut all = Vec::new();
    let uri = head.uri.to_string().into_bytes();
    for place in 1..uri.len() {
        let mut uri = uri.clone();
        uri[place] = other(uri[place]);
        let mut head = head.clone();
        head.uri = String::from_utf8(uri)
            .expect("ASCII")
            .parse()
            .expect("valid URI");
        all.push(head);
    }
    for name in head.headers.keys() {
        let mut dropped = head.clone();
        dropped.headers.remove(name);
        all.push(dropped);
        let mut repeated = head.clone();
        repeated.headers.append(name, HeaderValue::from_static("x"));
        all.push(repeated);
        let values = head.headers.get_all(name).iter().count();
        for (value, place) in
            (0..values).flat_map(|value| (0..200).map(move |place| (value, place)))
        {
            let mut head = head.clone();
            let mut values = head
                .headers
                .get_all(name)
                .iter()
                .cloned()
                .collect::<Vec<_>>();
            let mut bytes = values[value].as_bytes().to_vec();
            let Some(byte) = bytes.get_mut(place) else {
                continue;
            };
            *byte = other(*byte);
            values[value] = HeaderValue::from_bytes(&bytes).expect("valid header value");
            head.headers.remove(name);
            for value in values {
                head.headers.append(name.clone(), value);
            }
            all.push(head);
        }
    }
    let mut added = head.clone();
    added.headers.append(
        HeaderName::from_static("x-amz-zzz"),
        HeaderValue::from_static("x"),
    );
    all.push(added);
    all
}

proptest! {
    #![proptest_config(runs(1_000))]

    #[test]
    fn signatures_match_the_aws_sdk(mut case in cases("/[a-z.%/~*:@é]{0,12}")) {
        case.request.headers_mut().insert("user-agent", HeaderValue::from_static("never signed"));
        let theirs = case.signed_by_the_sdk(SignatureLocation::Headers);
        prop_assert_eq!(&case.signed_by_us().headers[AUTHORIZATION], &theirs.headers[AUTHORIZATION]);
        prop_assert_eq!(case.verify(&theirs, case.request.body(), case.now_ms), Ok(()));
    }
}

proptest! {
    #![proptest_config(runs(100))]

    #[test]
    fn changing_any_signed_part_fails_verification(case in cases("/([a-z0-9*]{1,3}/?){0,3}")) {
        let body = case.request.body();
        for place in [SignatureLocation::Headers, SignatureLocation::QueryParams] {
            let head = case.signed_by_the_sdk(place);
            prop_assert_eq!(case.verify(&head, body, case.now_ms), Ok(()));
            for changed in changed(&head) {
                let verified = case.verify(&changed, body, case.now_ms);
                prop_assert!(verified.is_err(), "{changed:?}");
            }
            let mut other_method = head.clone();
            other_method.method = http::Method::PUT;
            prop_assert!(case.verify(&other_method, body, case.now_ms).is_err());
            let longer = [body, &b"x"[..]].concat();
            prop_assert!(case.verify(&head, &longer, case.now_ms).is_err());
            for place in 0..body.len() {
                let mut body = body.clone();
                body[place] ^= 1;
                prop_assert!(case.verify(&head, &body, case.now_ms).is_err());
            }
        }
    }

    #[test]
    fn signatures_are_valid_only_within_their_time_window(case in cases("/")) {
        let (now_ms, body) = (case.now_ms, case.request.body());
        let expires_ms = EXPIRES_SECONDS * 1_000;
        for (place, valid_ms) in [
            (SignatureLocation::Headers, 15 * MINUTE_MS),
            (SignatureLocation::QueryParams, expires_ms),
        ] {
            let head = case.signed_by_the_sdk(place);
            let verify = |now_ms| {
                let verified = case.verify(&head, body, now_ms);
                verified.map_err(|error| error.to_string()[..17].to_owned())
            };
            prop_assert_eq!(verify(now_ms + valid_ms - 1_000), Ok(()));
            let expired = Err("Signature expired".to_owned());
            prop_assert_eq!(verify(now_ms + valid_ms + 1_000), expired);
            prop_assert_eq!(verify(now_ms - 15 * MINUTE_MS), Ok(()));
            let too_early = Err("Signature not yet".to_owned());
            prop_assert_eq!(verify(now_ms - 15 * MINUTE_MS - 1_000), too_early);
        }
    }
}
