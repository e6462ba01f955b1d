//! Runs the AWS signing test suite in `tests/aws-signing-test-suite`.

use std::fs;
use std::path::Path;

use http::header::AUTHORIZATION;
use squorum_sigv4::{Credentials, SignatureError, read_claim, sign};

use crate::verify;
use crate::wire::parse;

const SECRET: &str = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY";

#[test]
fn the_aws_test_suite_passes() {
    let suite = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/aws-signing-test-suite");
    let mut count = 0;
    for case in fs::read_dir(suite).expect("readable test suite directory") {
        let case = case.expect("readable directory entry").path();
        for file in ["header-signed-request.txt", "query-signed-request.txt"] {
            let Ok(text) = fs::read_to_string(case.join(file)) else {
                continue;
            };
            let (mut head, body) = parse(text.as_bytes()).expect("valid request");
            let claim = read_claim(&head).expect("well-formed").expect("signed");
            let (service, region) = (claim.service.to_string(), claim.region.to_string());
            let credentials = Credentials {
                access_key_id: claim.access_key_id.to_string(),
                secret: SECRET.to_owned(),
                token: claim.token.as_deref().map(str::to_owned),
            };
            let now_ms = match &*claim.day {
                "20150830" => 1_440_938_160_000,
                _ => 1_620_747_645_000,
            };
            let verified = verify(&head, &body, SECRET, &service, now_ms);
            // Squorum rejects a session token that was added after the request was signed.
            let expected = match case.ends_with("post-sts-header-after") {
                true => Err(SignatureError::DoesNotMatch),
                false => Ok(()),
            };
            assert_eq!(verified, expected, "{}", case.join(file).display());
            count += 1;

            if let (Some(theirs), Ok(())) = (head.headers.remove(AUTHORIZATION), expected) {
                sign(&mut head, &body, &credentials, &region, &service, now_ms);
                assert_eq!(head.headers[AUTHORIZATION], theirs, "{}", case.display());
            }
        }
    }
    assert_eq!(count, 61);
}
