#![allow(clippy::unwrap_used)]

use super::*;

const SECRET: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

/// Parses `text` as a credentials file and returns each key as `account/id`. Every `%` in `text` is
/// replaced with the secret.
async fn roots(text: &str) -> Result<Vec<String>, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text.replace('%', SECRET)).unwrap();
    let read = RootKeys::read(file.path()).await;
    let read = read.map_err(|error| error.root_cause().to_string())?;
    let shown = |(account, profile): &(AccountId, Profile)| {
        assert_eq!(profile.secret, SECRET);
        format!("{account}/{}", profile.access_key_id)
    };
    Ok(read.keys.iter().map(shown).collect())
}

#[tokio::test]
async fn files_are_read_as_by_the_aws_cli() {
    let text = "\u{feff}# keys\r\n[default]\r\n  aws_access_key_id = AKIDEXAMPLE\r\n  \
                AWS_SECRET_ACCESS_KEY=%\r\nregion = us-east-1\r\n\n; other\n\
                [ 111122223333 ]\naws_access_key_id: other_key\naws_secret_access_key : %\n\
                s3 =\n  max_concurrent_requests = 20\n[role]\nrole_arn = arn:aws:iam::1:role/x\n\
                [profile third]\naws_access_key_id=444455556666\naws_secret_access_key=%\n\
                [fourth]\naws_account_id = 777788889999\ncredential_process = echo \
                '{\"Version\":1,\"AccessKeyId\":\"fourth\",\"SecretAccessKey\":\"%\"}'";
    let expected = [
        "000000000000/AKIDEXAMPLE",
        "111122223333/other_key",
        "444455556666/444455556666",
        "777788889999/fourth",
    ];
    assert_eq!(roots(text).await.unwrap(), expected);
}

#[tokio::test]
async fn the_number_of_keys_is_limited() {
    let profile = |number| {
        format!("[{number:012}]\naws_access_key_id=key{number}\naws_secret_access_key=%\n")
    };
    let file = |count| (0..count).map(profile).collect::<String>();
    assert_eq!(roots(&file(31)).await.unwrap().len(), 31);
    assert_eq!(
        roots(&file(32)).await.unwrap_err(),
        "the file has 32 access keys, but a cluster can be bootstrapped with at most 31"
    );
}

#[tokio::test]
async fn errors_name_the_cause_without_secrets() {
    let id = "[a]\naws_access_key_id = AKIDEXAMPLE\n";
    let key = format!("{id}aws_secret_access_key=%");
    for (text, expected) in [
        ("", "the file has no section with an access key"),
        (
            "[a]\nrole_arn = x",
            "the file has no section with an access key",
        ),
        ("[a]\nhidden", "line 2 is neither a section nor a setting"),
        (id, "section [a] is missing aws_secret_access_key"),
        (
            "[a]\naws_secret_access_key=%",
            "[a] is missing aws_access_key_id",
        ),
        (
            &format!("{key}\n[b]\naws_access_key=x"),
            "[b] is missing aws_access_key_id",
        ),
        (
            &format!("{id}aws_secret_access_key=hidden"),
            "shorter than 16",
        ),
        (&key.replace("AKID", "a b"), "expected 4 to 128 letters"),
        (
            &format!("{key}\naws_account_id=1"),
            "account ID 1: expected 12 digits",
        ),
        (
            &format!("{key}\n{key}"),
            "AKIDEXAMPLE appears more than once",
        ),
        (&format!("{key} # hidden"), "a comment or an indented line"),
        (
            &format!("{key}\n  hidden = 1"),
            "a comment or an indented line",
        ),
        (
            "[a]\ncredential_process = exit 3",
            "profile a: Error retrieving",
        ),
    ] {
        let error = roots(text).await.unwrap_err();
        assert!(error.contains(expected), "{text}: {error}");
        assert!(!error.contains("hidden") && !error.contains(SECRET));
    }
}
