use std::hint::black_box;
use std::time::Instant;

use http::Request;
use squorum_sigv4::{Credentials, SigningKey, read_claim, sign};

use crate::head;

/// Measures the time to verify a signature. Run it with `--release -- --ignored --nocapture`.
#[test]
#[ignore = "benchmark"]
fn verification_cost() {
    let credentials = Credentials {
        access_key_id: "AKIAIOSFODNN7EXAMPLE".to_owned(),
        secret: "secret".to_owned(),
        token: None,
    };
    let now_ms = 1_767_323_045_000;
    let key = SigningKey::derive(&credentials.secret, "20260102", "us-east-1", "sqs");
    let body = [b'x'; 1_024];
    let mut head = head(
        Request::post("/")
            .header("Host", "localhost:9324")
            .header("Accept-Encoding", "identity")
            .header("Content-Type", "application/x-amz-json-1.0")
            .header("X-Amz-Target", "AmazonSQS.SendMessage")
            .header("x-amzn-query-mode", "true")
            .header(
                "User-Agent",
                "Boto3/1.45.3 md/Botocore#1.45.3 ua/2.1 os/linux",
            ),
    );
    sign(&mut head, &body, &credentials, "us-east-1", "sqs", now_ms);
    head.headers.insert("content-length", 1_024.into());
    let check = || {
        let claim = read_claim(black_box(&head)).expect("well-formed");
        let claim = claim.expect("signed");
        let checks = [
            claim.check_scope("sqs"),
            claim.check_time(now_ms),
            claim.check(&head, black_box(&body), &key),
        ];
        assert!(checks.iter().all(Result::is_ok));
    };
    // Report the fastest of many short batches, to exclude interference from other processes.
    const BATCH: u32 = 100;
    let batches = (0..5_000).map(|_| {
        let started = Instant::now();
        (0..BATCH).for_each(|_| check());
        started.elapsed() / BATCH
    });
    println!(
        "{:?} for a body of 1 KiB",
        batches.min().unwrap_or_default()
    );
}
