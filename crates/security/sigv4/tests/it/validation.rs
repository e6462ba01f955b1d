//! Tests that unusual but valid requests are accepted, and that invalid requests get the same
//! errors as on AWS.

use http::Request;
use http::header::{AUTHORIZATION, HeaderValue};
use http::request::Parts;
use squorum_sigv4::{
    AmzDate, Credentials, SignatureErrorKind, SigningKey, read_claim, sha256_hex, sign,
};

use crate::{head, verify};

const SECRET: &str = "secret";
/// The signing time, 2026-10-14T06:50:54Z.
const SIGNED_AT_MS: u64 = 1_791_960_654_000;
const MINUTE_MS: u64 = 60_000;
const NO_MATCH: &str = "The request signature we calculated does not match the signature you provided. \
                        Check your AWS Secret Access Key and signing method. Consult the service documentation for details.";
const AMBIGUOUS: &str = "Only one auth mechanism allowed; only the X-Amz-Algorithm query parameter, Signature query \
                         string parameter or the Authorization header should be specified";
const UNSUPPORTED: &str =
    "The authorization mechanism you have provided is not supported. Please use AWS4-HMAC-SHA256.";

fn signed(uri: &str) -> Parts {
    let credentials = Credentials {
        access_key_id: "AKIAIOSFODNN7EXAMPLE".to_owned(),
        secret: SECRET.to_owned(),
        token: None,
    };
    let mut head = head(Request::post(uri).header("Host", "localhost:9324"));
    sign(
        &mut head,
        b"{}",
        &credentials,
        "us-east-1",
        "sqs",
        SIGNED_AT_MS,
    );
    head
}

/// Verifies a request at time `now_ms`. On failure, returns the error message and code.
fn outcome_at(head: &Parts, now_ms: u64) -> Result<(), (String, SignatureErrorKind)> {
    let verified = verify(head, b"{}", SECRET, "sqs", now_ms);
    verified.map_err(|error| (error.to_string(), error.kind()))
}

fn outcome(head: &Parts) -> Result<(), (String, SignatureErrorKind)> {
    outcome_at(head, SIGNED_AT_MS)
}

fn set(head: &mut Parts, name: &'static str, value: &str) {
    let value = HeaderValue::from_str(value).expect("valid header value");
    head.headers.insert(name, value);
}

/// Returns a signed request with `from` replaced by `to` in its `Authorization` header.
fn with_replaced(from: &str, to: &str) -> Parts {
    let mut head = signed("/");
    let authorization = head.headers[AUTHORIZATION]
        .to_str()
        .expect("text")
        .to_owned();
    assert!(authorization.contains(from), "{from}");
    set(&mut head, "authorization", &authorization.replace(from, to));
    head
}

/// Signs a request using a handwritten canonical request.
fn signed_manually(mut head: Parts, signed_headers: &str, canonical: &str) -> Parts {
    let body: String = sha256_hex(b"{}").into_iter().map(char::from).collect();
    let key = SigningKey::derive(SECRET, "20261014", "us-east-1", "sqs");
    let signed_at = AmzDate {
        unix_seconds: SIGNED_AT_MS / 1_000,
    };
    let canonical = format!("{canonical}\n\n{signed_headers}\n{body}");
    let signature = key.sign(canonical.as_bytes(), signed_at, "us-east-1", "sqs");
    let signature: String = signature.into_iter().map(char::from).collect();
    let authorization = format!(
        "AWS4-HMAC-SHA256 Signature={signature},SignedHeaders={signed_headers},\
         Credential=AKIAIOSFODNN7EXAMPLE/20261014/us-east-1/sqs/aws4_request"
    );
    set(&mut head, "authorization", &authorization);
    head
}

#[test]
fn an_unsigned_request_is_anonymous() {
    for uri in ["/", "/?Action=ListQueues&Action=ListQueues"] {
        let head = head(Request::get(uri).header("X-Amz-Date", "20261014T065054Z"));
        assert!(matches!(read_claim(&head), Ok(None)));
    }
}

#[test]
fn unusual_but_valid_requests_are_accepted() {
    // This request uses `Date` instead of `X-Amz-Date`, has its host in the URI as in HTTP/2, and
    // has a tab in a header value.
    let date = "Wed, 14 Oct 2026 06:50:54 GMT";
    let request = Request::post("http://localhost:9324/").header("Date", date);
    let head = head(request.header("My-Header", "a \t b"));
    let canonical = format!("POST\n/\n\ndate:{date}\nhost:localhost:9324\nmy-header:a b");
    assert_eq!(
        outcome(&signed_manually(head, "date;host;my-header", &canonical)),
        Ok(())
    );
}

#[test]
fn signing_adds_a_missing_host_header() {
    // The trailing newlines check that control characters in the credentials do not make signing
    // fail.
    let credentials = Credentials {
        access_key_id: "AKIAIOSFODNN7EXAMPLE\n".to_owned(),
        secret: SECRET.to_owned(),
        token: Some("TOKEN\n".to_owned()),
    };
    for (uri, host) in [
        ("http://localhost:9324/", "localhost:9324"),
        ("http://localhost:80/", "localhost"),
        ("https://localhost:443/", "localhost"),
        ("https://localhost:80/", "localhost:80"),
        ("http://[::1]:9324/", "[::1]:9324"),
    ] {
        let mut head = head(Request::post(uri));
        sign(
            &mut head,
            b"{}",
            &credentials,
            "us-east-1",
            "sqs",
            SIGNED_AT_MS,
        );
        assert_eq!(head.headers["host"], host);
        assert_eq!(outcome(&head), Ok(()));
    }
}

#[test]
fn headers_that_matter_must_be_signed() {
    let plain = || Request::post("/").header("Host", "localhost:9324");
    let date = "Wed, 14 Oct 2026 06:50:54 GMT";
    let no_date = signed_manually(
        head(plain().header("Date", date)),
        "host",
        "POST\n/\n\nhost:localhost:9324",
    );
    let no_match = Err((
        NO_MATCH.to_owned(),
        SignatureErrorKind::SignatureDoesNotMatch,
    ));
    assert_eq!(outcome(&no_date), no_match);
    let amz_date = "20261014T065054Z";
    let no_host = signed_manually(
        head(plain().header("X-Amz-Date", amz_date)),
        "x-amz-date",
        "POST\n/\n\nx-amz-date:20261014T065054Z",
    );
    let text = "'Host' or ':authority' must be a 'SignedHeader' in the AWS Authorization.";
    assert_eq!(
        outcome(&no_host),
        Err((text.to_owned(), SignatureErrorKind::IncompleteSignature))
    );
    // Listing one header twice must not hide the fact that another header is unsigned.
    let twice = signed_manually(
        head(
            plain()
                .header("X-Amz-Date", amz_date)
                .header("X-Amz-Target", "AmazonSQS.DeleteQueue"),
        ),
        "host;x-amz-date;x-amz-date",
        "POST\n/\n\nhost:localhost:9324\nx-amz-date:20261014T065054Z\nx-amz-date:20261014T065054Z",
    );
    assert_eq!(outcome(&twice), no_match);
}

#[test]
fn the_content_hash_header_must_match_the_body() {
    let other: String = sha256_hex(b"").into_iter().map(char::from).collect();
    for hash in [
        &other,
        "UNSIGNED-PAYLOAD",
        "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
    ] {
        let request = Request::post("/")
            .header("Host", "localhost:9324")
            .header("X-Amz-Date", "20261014T065054Z")
            .header("X-Amz-Content-Sha256", hash);
        let canonical = format!(
            "POST\n/\n\nhost:localhost:9324\nx-amz-content-sha256:{hash}\nx-amz-date:20261014T065054Z"
        );
        let head = signed_manually(
            head(request),
            "host;x-amz-content-sha256;x-amz-date",
            &canonical,
        );
        let no_match = (
            NO_MATCH.to_owned(),
            SignatureErrorKind::SignatureDoesNotMatch,
        );
        assert_eq!(outcome(&head), Err(no_match), "{hash}");
    }
}

#[test]
fn scope_and_time_errors_match_aws() {
    let day =
        "Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date from HTTP";
    let wrong = SignatureErrorKind::SignatureDoesNotMatch;
    for (from, to, text) in [
        (
            "/sqs/",
            "/sns/",
            "Credential should be scoped to correct service: 'sqs'.",
        ),
        ("/20261014/", "/20261015/", day),
        (
            "aws4_request",
            "aws5_request",
            "Credential should be scoped with a valid terminator: 'aws4_request'",
        ),
        ("us-east-1", "us-east-2", NO_MATCH),
    ] {
        assert_eq!(
            outcome(&with_replaced(from, to)),
            Err((text.to_owned(), wrong))
        );
    }
    let signed = signed("/");
    let claim = read_claim(&signed).expect("well-formed").expect("signed");
    let region = claim
        .check_region(|region| region == "eu-central-1")
        .map_err(|error| error.to_string());
    let text = "Credential should be scoped to a valid Region, not us-east-1.";
    assert_eq!(region, Err(text.to_owned()));

    let late = "Signature expired: 20261014T065054Z is now earlier than 20261014T065154Z (20261014T070654Z - 15 min.)";
    assert_eq!(
        outcome_at(&signed, SIGNED_AT_MS + 16 * MINUTE_MS),
        Err((late.to_owned(), wrong))
    );
    let early = "Signature not yet current: 20261014T065054Z is still later than 20261014T064954Z (20261014T063454Z + 15 min.)";
    assert_eq!(
        outcome_at(&signed, SIGNED_AT_MS - 16 * MINUTE_MS),
        Err((early.to_owned(), wrong))
    );
}

#[test]
fn malformed_signatures_are_incomplete() {
    let presigned = "/?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=A%2F20261014%2Fus-east-1%2Fsqs%2Faws4_request\
                     &X-Amz-Date=20261014T065054Z&X-Amz-SignedHeaders=host&X-Amz-Signature=0";
    let unsigned = |uri: &str| head(Request::get(uri).header("Host", "localhost:9324"));
    let basic = head(Request::get("/").header("Authorization", "Basic eDp5"));
    let mut two_headers = signed("/");
    two_headers
        .headers
        .append("authorization", HeaderValue::from_static("Basic eDp5"));
    for (head, text) in [
        (
            basic,
            "Authorization header requires 'Credential' parameter. Authorization header requires 'Signature' parameter. \
             Authorization header requires 'SignedHeaders' parameter. \
             Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' header.",
        ),
        (
            with_replaced("Signature=", "Sign="),
            "Authorization header requires 'Signature' parameter.",
        ),
        (
            with_replaced("/us-east-1/", "/"),
            "Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/term, \
             got 'AKIAIOSFODNN7EXAMPLE/20261014/sqs/aws4_request'",
        ),
        (
            with_replaced("Signature=", "signature=0, Signature="),
            AMBIGUOUS,
        ),
        (two_headers, AMBIGUOUS),
        (signed("/?X-Amz-Credential=A"), AMBIGUOUS),
        (signed("/?Action=ListQueues&action=DeleteQueue"), AMBIGUOUS),
        (
            unsigned(&format!(
                "{presigned}&x-amz-date=20261015T065054Z&X-Amz-Expires=1"
            )),
            AMBIGUOUS,
        ),
        (
            with_replaced("HMAC-SHA256", "ECDSA-P256-SHA256"),
            UNSUPPORTED,
        ),
        (
            unsigned("/?AWSAccessKeyId=A&SignatureVersion=2&Signature=x"),
            UNSUPPORTED,
        ),
        (
            unsigned(&presigned.replace("X-Amz-Date", "Other")),
            "AWS query-string parameters must include 'X-Amz-Date'. Re-examine the query-string parameters.",
        ),
        (
            unsigned(&format!("{presigned}&X-Amz-Expires=604801")),
            "X-Amz-Expires must be a number of seconds from 1 to 604800",
        ),
    ] {
        let incomplete = SignatureErrorKind::IncompleteSignature;
        assert_eq!(outcome(&head), Err((text.to_owned(), incomplete)));
    }
}
