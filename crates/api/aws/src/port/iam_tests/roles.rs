use super::*;

const ANA: &str = r#"{"Statement":{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::111122223333:user/ana"},"Action":"sts:AssumeRole"}}"#;

#[tokio::test]
async fn roles_do_not_trust_a_recreated_user() {
    let account = Account::new().await;
    let create = format!(
        "Action=CreateRole&RoleName=reader&AssumeRolePolicyDocument={}",
        encoded(ANA)
    );
    let unknown = account.call(&create).await;
    assert_eq!(
        unknown,
        "MalformedPolicyDocument: Invalid principal in policy: \"AWS\":\"arn:aws:iam::111122223333:user/ana\""
    );
    let user = account.call("Action=CreateUser&UserName=ana").await;
    let id = between(&user, "<UserId>", "<").to_owned();
    account
        .assert_responses(&[
            (&create, "<RoleName>reader</RoleName>"),
            (
                "Action=GetRole&RoleName=reader",
                "<MaxSessionDuration>3600<",
            ),
            (
                &create,
                "EntityAlreadyExists: Role with name reader already exists.",
            ),
            ("Action=ListRoles", "user%2Fana"),
            (
                "Action=UpdateRole&RoleName=reader&MaxSessionDuration=7200",
                "<UpdateRoleResult/>",
            ),
            (
                "Action=GetRole&RoleName=reader",
                "<MaxSessionDuration>7200<",
            ),
            (
                "Action=ListInstanceProfilesForRole&RoleName=reader",
                "<InstanceProfiles/>",
            ),
            ("Action=DeleteUser&UserName=ana", "<DeleteUserResponse"),
            ("Action=GetRole&RoleName=reader", &id),
            ("Action=CreateUser&UserName=ana", "<UserId>AIDA"),
            ("Action=GetRole&RoleName=reader", &id),
        ])
        .await;
    let impostor = account.create_access_key("ana").await;
    let assume = "Version=2011-06-15&Action=AssumeRole&RoleSessionName=work&RoleArn=arn:aws:iam::111122223333:role/reader";
    let rejected = account.call_as(&impostor, assume).await;
    assert!(rejected.starts_with("AccessDenied"), "{rejected}");
    account
        .assert_responses(&[
            (
                &create
                    .replace("CreateRole", "UpdateAssumeRolePolicy")
                    .replace("AssumeRolePolicyDocument=", "PolicyDocument="),
                "<UpdateAssume",
            ),
            ("Action=DeleteRole&RoleName=reader", "<DeleteRoleResponse"),
        ])
        .await;
}
