use super::*;

#[tokio::test]
async fn users_are_created_updated_and_deleted() {
    let account = Account::new().await;
    let created = account.call(
        "Action=CreateUser&UserName=ana&Path=/team/&Tags.member.1.Key=a&Tags.member.1.Value=b",
    );
    let created = created.await;
    let id = created.split("<UserId>").nth(1).unwrap().get(..21).unwrap();
    assert_eq!(
        created,
        format!(
            "<?xml version=\"1.0\"?><CreateUserResponse xmlns=\"https://iam.amazonaws.com/doc/2010-05-08/\">\
             <CreateUserResult><User><Arn>arn:aws:iam::111122223333:user/team/ana</Arn>\
             <CreateDate>2026-01-02T03:04:05Z</CreateDate><Path>/team/</Path>\
             <Tags><member><Key>a</Key><Value>b</Value></member></Tags>\
             <UserId>{id}</UserId><UserName>ana</UserName></User></CreateUserResult>\
             <ResponseMetadata><RequestId>id</RequestId></ResponseMetadata></CreateUserResponse>"
        )
    );
    account
        .assert_responses(&[
            (
                "Action=CreateUser&UserName=ANA",
                "EntityAlreadyExists: User with name ANA already exists.",
            ),
            ("Action=GetUser&UserName=ana", id),
            (
                "Action=GetUser",
                "<User><Arn>arn:aws:iam::111122223333:root</Arn>",
            ),
            ("Action=CreateUser&UserName=bob", "<Path>/</Path>"),
            (
                "Action=ListUsers&PathPrefix=/team/",
                "<IsTruncated>false</IsTruncated><Users><member>",
            ),
            (
                "Action=ListUsers&MaxItems=1",
                "<IsTruncated>true</IsTruncated><Marker>ana</Marker>",
            ),
            (
                "Action=ListUsers&MaxItems=1&Marker=ana",
                "<UserName>bob</UserName></member></Users>",
            ),
            (
                "Action=TagUser&UserName=ana&Tags.member.1.Key=A&Tags.member.1.Value=c",
                "<TagUserResponse",
            ),
            (
                "Action=ListUserTags&UserName=ana",
                "<Tags><member><Key>A</Key><Value>c</Value></member></Tags>",
            ),
            (
                "Action=UpdateUser&UserName=ana&NewUserName=bob",
                "EntityAlreadyExists",
            ),
            ("Action=CreateAccessKey&UserName=ana", "<AccessKeyId>AKIA"),
            (
                "Action=UpdateUser&UserName=ana&NewUserName=eva&NewPath=/",
                "<UpdateUserResponse",
            ),
            (
                "Action=GetUser&UserName=ana",
                "NoSuchEntity: The user with name ana cannot be found.",
            ),
            ("Action=GetUser&UserName=eva", id),
            (
                "Action=DeleteUser&UserName=eva",
                "DeleteConflict: Cannot delete entity, must delete access keys first.",
            ),
            ("Action=DeleteUser&UserName=bob", "<DeleteUserResponse"),
            (
                "Action=ListUsers",
                "<Users><member><Arn>arn:aws:iam::111122223333:user/eva</Arn>",
            ),
        ])
        .await;
}

#[tokio::test]
async fn keys_work_until_they_are_inactive() {
    let account = Account::new().await;
    account.call("Action=CreateUser&UserName=ana").await;
    let created = account.call("Action=CreateAccessKey&UserName=ana").await;
    let id = created
        .split("<AccessKeyId>")
        .nth(1)
        .unwrap()
        .get(..20)
        .unwrap();
    let ana = credentials_in(&created);
    account
        .allow("PutUserPolicy&UserName=ana", "iam:CreateAccessKey")
        .await;
    // Without `UserName`, the action applies to the caller.
    let own = account.call_as(&ana, "Action=CreateAccessKey").await;
    assert!(own.contains("<UserName>ana</UserName>"), "{own}");
    let more = account.call_as(&ana, "Action=CreateAccessKey").await;
    assert_eq!(
        more,
        "LimitExceeded: Cannot exceed quota for AccessKeysPerUser: 2"
    );
    let with_key = |form: &str| format!("{form}&UserName=ana&AccessKeyId={id}");
    account
        .assert_responses(&[
            (
                "Action=ListAccessKeys&UserName=ana",
                "<Status>Active</Status><UserName>ana</UserName></member>",
            ),
            (
                &with_key("Action=GetAccessKeyLastUsed"),
                "<Region>N/A</Region>",
            ),
            (
                &with_key("Action=UpdateAccessKey&Status=Inactive"),
                "<UpdateAccessKeyResponse",
            ),
        ])
        .await;
    assert!(account.identities.credential(id, None).is_err());
    account
        .call(&with_key("Action=UpdateAccessKey&Status=Active"))
        .await;
    account
        .call("Action=UpdateUser&UserName=ana&NewUserName=eva")
        .await;
    let eva = account.identities.credential(id, None).unwrap();
    assert_eq!(eva.principal.arn(), "arn:aws:iam::111122223333:user/eva");
    account
        .assert_responses(&[
            (
                &with_key("Action=DeleteAccessKey").replace("ana", "eva"),
                "<DeleteAccessKeyResponse",
            ),
            (
                &with_key("Action=DeleteAccessKey").replace("ana", "eva"),
                "NoSuchEntity: The Access Key with id",
            ),
        ])
        .await;
    assert!(account.identities.credential(id, None).is_err());
}
