//! Test vectors whose signatures were computed by botocore.

use http::Request;

use crate::{head, verify};

const SECRET: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
/// The signing time, 2026-01-02T03:04:05Z.
const NOW_MS: u64 = 1_767_323_045_000;
const JSON: &str = r#"{"QueueUrl": "http://localhost:9324/000000000000/q", "MessageBody": "x"}"#;

fn authorization(signed_headers: &str, signature: &str) -> String {
    format!(
        "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20260102/us-east-1/sqs/aws4_request, \
         SignedHeaders={signed_headers}, Signature={signature}"
    )
}

fn json() -> http::request::Builder {
    Request::post("/")
        .header("Host", "localhost:9324")
        .header("Content-Type", "application/x-amz-json-1.0")
        .header("X-Amz-Target", "AmazonSQS.SendMessage")
        .header("x-amzn-query-mode", "true")
        .header("X-Amz-Date", "20260102T030405Z")
        .header("User-Agent", "Boto3/1.45.3")
        .header("amz-sdk-invocation-id", "0")
}

#[test]
fn a_boto3_json_request_is_valid() {
    let authorization = authorization(
        "content-type;host;x-amz-date;x-amz-target;x-amzn-query-mode",
        "1b89046ac8140504b576901d4e09fe55502c0894f2e23a2c51bcc58ab602c9d0",
    );
    let head = head(json().header("Authorization", authorization));
    assert_eq!(
        verify(&head, JSON.as_bytes(), SECRET, "sqs", NOW_MS),
        Ok(())
    );
}

#[test]
fn a_request_with_a_session_token_is_valid() {
    let authorization = authorization(
        "content-type;host;x-amz-date;x-amz-security-token;x-amz-target;x-amzn-query-mode",
        "6c24851841a74d49ca4a9cbffa718fc853136697ea928dddef27e121d19845ca",
    );
    let json = json().header("X-Amz-Security-Token", "TOKEN");
    let head = head(json.header("Authorization", authorization));
    assert_eq!(
        verify(&head, JSON.as_bytes(), SECRET, "sqs", NOW_MS),
        Ok(())
    );
}

#[test]
fn a_presigned_request_is_valid() {
    let uri = "/000000000000/q?Action=SendMessage&MessageBody=a%20b%2Bc%26d%3D%C3%A9%2A~%2F\
               &Version=2012-11-05&X-Amz-Algorithm=AWS4-HMAC-SHA256\
               &X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%2F20260102%2Fus-east-1%2Fsqs%2Faws4_request\
               &X-Amz-Date=20260102T030405Z&X-Amz-Expires=600&X-Amz-SignedHeaders=host\
               &X-Amz-Signature=643146b43051957b8fd42f39f63cb9ed0b8da1b79f30ed0bf9a5c988c17813e4";
    let head = head(Request::get(uri).header("Host", "localhost:9324"));
    assert_eq!(verify(&head, b"", SECRET, "sqs", NOW_MS), Ok(()));
}

#[test]
fn a_form_encoded_request_is_valid() {
    let authorization = authorization(
        "content-type;host;x-amz-date",
        "e811f4a84ac17aef1e85c96053b1c682f5c1eb5f4fed71247256f8349a5b3108",
    );
    let form = "application/x-www-form-urlencoded; charset=utf-8";
    let request = Request::post("/000000000000/q.fifo")
        .header("Host", "localhost:9324")
        .header("Content-Type", form)
        .header("X-Amz-Date", "20260102T030405Z")
        .header("Authorization", authorization);
    let body = b"Action=SendMessage&MessageBody=x&Version=2012-11-05";
    assert_eq!(verify(&head(request), body, SECRET, "sqs", NOW_MS), Ok(()));
}
