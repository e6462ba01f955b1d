use super::*;

const STS: &str = "Version=2011-06-15&Action=";
const ROLE: &str = "arn:aws:iam::111122223333:role/reader";

/// Creates an account with a user named `ana` and a role that trusts the account.
async fn account_with_role() -> (Account, Credentials) {
    let account = Account::new().await;
    account.call("Action=CreateUser&UserName=ana").await;
    let trust = r#"{"Statement":{"Effect":"Allow","Principal":{"AWS":"111122223333"},"Action":"sts:AssumeRole"}}"#;
    let form = "Action=CreateRole&RoleName=reader&AssumeRolePolicyDocument=";
    account.call(&(form.to_owned() + &encoded(trust))).await;
    let ana = account.create_access_key("ana").await;
    (account, ana)
}

impl Account {
    /// Sends an STS request and returns the temporary credentials from the response.
    async fn session(&self, credential: &Credentials, form: &str) -> Credentials {
        let response = self.call_as(credential, &(STS.to_owned() + form)).await;
        credentials_in(&response)
    }
}

#[tokio::test]
async fn assuming_a_role_requires_trust_and_permission() {
    let (account, ana) = account_with_role().await;
    let assume = format!("AssumeRole&RoleArn={ROLE}&RoleSessionName=work");
    let rejection = format!(
        "AccessDenied: User: arn:aws:iam::111122223333:user/ana is not authorized to perform: sts:AssumeRole on \
         resource: {ROLE}"
    );
    assert_eq!(
        account.call_as(&ana, &(STS.to_owned() + &assume)).await,
        rejection
    );
    account
        .allow("PutUserPolicy&UserName=ana", "sts:AssumeRole")
        .await;
    let work = account.session(&ana, &assume).await;
    let identity = account
        .call_as(&work, &format!("{STS}GetCallerIdentity"))
        .await;
    let arn = "<Arn>arn:aws:sts::111122223333:assumed-role/reader/work</Arn>";
    assert!(
        identity.contains(arn) && identity.contains(":work</UserId>"),
        "{identity}"
    );
    for (more, expected) in [
        (
            "&DurationSeconds=7200",
            "ValidationError: The requested DurationSeconds exceeds the MaxSession",
        ),
        (
            "&DurationSeconds=1",
            "ValidationError: 1 validation error detected: Value '1' at 'durationSeconds'",
        ),
        ("&Tags.member.1.Key=a&Tags.member.1.Value=b", "AccessDenied"),
        (
            "&SerialNumber=123456789&TokenCode=123456",
            "AccessDenied: MultiFactorAuthentication failed",
        ),
        (
            "&PolicyArns.member.1.arn=arn:aws:iam::111122223333:policy/none",
            "NoSuchEntity",
        ),
    ] {
        let response = account.call_as(&ana, &format!("{STS}{assume}{more}")).await;
        assert!(response.starts_with(expected), "{more}: {response}");
    }
    let root = account.call(&format!("{STS}{assume}")).await;
    assert_eq!(
        root,
        "AccessDenied: Roles may not be assumed by root accounts."
    );
}

#[tokio::test]
async fn plain_sessions_may_not_use_iam() {
    let (account, ana) = account_with_role().await;
    account.allow("PutUserPolicy&UserName=ana", "*").await;
    let session = account.session(&ana, "GetSessionToken").await;
    let category = sts::Action::GetSessionToken.declaration().category;
    assert!(!category.is_read_only());
    for (form, expected) in [
        (
            "Action=GetUser",
            "InvalidClientTokenId: The security token included in the request is invalid.",
        ),
        (
            "Version=2011-06-15&Action=GetSessionToken",
            "AccessDenied: Cannot call GetSessionToken with session credentials",
        ),
        ("Version=2011-06-15&Action=GetCallerIdentity", "<?xml"),
    ] {
        let response = account.call_as(&session, form).await;
        assert!(response.starts_with(expected), "{response}");
    }
}

#[tokio::test]
async fn a_session_stays_restricted_after_its_policy_is_deleted() {
    let (account, ana) = account_with_role().await;
    account
        .allow("PutUserPolicy&UserName=ana", "sts:AssumeRole")
        .await;
    account.allow("CreatePolicy", "sqs:*").await;
    let policy = "arn:aws:iam::111122223333:policy/p";
    let form =
        format!("AssumeRole&RoleArn={ROLE}&RoleSessionName=work&PolicyArns.member.1.arn={policy}");
    let response = account.call_as(&ana, &(STS.to_owned() + &form)).await;
    let (id, token) = (
        between(&response, "<AccessKeyId>", "<"),
        between(&response, "<SessionToken>", "<"),
    );
    for (count, form) in [
        (1, format!("Action=DeletePolicy&PolicyArn={policy}")),
        (0, String::new()),
    ] {
        let session = account.identities.credential(id, Some(token)).unwrap();
        let policies = session.principal.session_policies.as_ref();
        assert_eq!(policies.map(Vec::len), Some(count));
        account.call(&form).await;
    }
}
