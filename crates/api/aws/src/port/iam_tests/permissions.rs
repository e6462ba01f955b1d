use super::*;

const BOUNDARY: &str = "arn:aws:iam::aws:policy/AmazonSQSFullAccess";

impl Account {
    /// Returns the body of the response, whether or not it is an error.
    async fn response_body(&self, credentials: &Credentials, form: &str) -> String {
        String::from_utf8(self.respond(credentials, form).await.body.to_vec()).unwrap()
    }
}

#[tokio::test]
async fn users_are_restricted_by_their_policies() {
    let account = Account::new().await;
    let policy = format!(
        r#"{{"Version": "2012-10-17", "Statement": [
            {{"Effect": "Allow", "Action": "iam:*AccessKey*", "Resource": "arn:aws:iam::*:user/*${{aws:username}}"}},
            {{"Effect": "Allow", "Action": "iam:UpdateUser", "Resource": "arn:aws:iam::*:user/team/*"}},
            {{"Effect": "Allow", "Action": "iam:CreateUser", "Resource": "*",
              "Condition": {{"ArnEquals": {{"iam:PermissionsBoundary": "{BOUNDARY}"}}}}}}]}}"#
    );
    let put = "Action=PutUserPolicy&UserName=ana&PolicyName=own&PolicyDocument=".to_owned();
    account
        .call("Action=CreateUser&UserName=ana&Path=/team/")
        .await;
    account.call(&(put + &encoded(&policy))).await;
    let ana = account.create_access_key("ana").await;
    let bounded = format!("Action=CreateUser&UserName=bob&PermissionsBoundary={BOUNDARY}");
    let tagged = format!("{bounded}&Tags.member.1.Key=a&Tags.member.1.Value=b");
    for (form, expected) in [
        ("Action=ListAccessKeys", "<ListAccessKeysResponse"),
        (
            "Action=ListAccessKeys&UserName=bob",
            "iam:ListAccessKeys on resource: arn:aws:iam::111122223333:user/bob",
        ),
        (
            "Action=GetUser",
            "because no identity-based policy allows the iam:GetUser action",
        ),
        (
            "Action=CreateUser&UserName=bob",
            "<Code>AccessDenied</Code>",
        ),
        (&tagged, "perform: iam:TagUser on resource"),
        (&bounded, "<CreateUserResponse"),
        (
            "Action=UpdateUser&UserName=ana&NewPath=/boss/",
            "on resource: arn:aws:iam::111122223333:user/boss/ana",
        ),
        (
            "Action=UpdateUser&UserName=ana&NewUserName=eva",
            "<UpdateUserResponse",
        ),
    ] {
        let response = account.response_body(&ana, form).await;
        assert!(response.contains(expected), "{form}\n{response}");
    }
}

#[tokio::test]
async fn errors_use_the_iam_format() {
    let account = Account::new().await;
    account.call("Action=CreateUser&UserName=ana").await;
    let ana = account.create_access_key("ana").await;
    let rejected = account.response_body(&ana, "Action=ListUsers").await;
    assert_eq!(
        rejected,
        "<?xml version=\"1.0\"?><ErrorResponse xmlns=\"https://iam.amazonaws.com/doc/2010-05-08/\"><Error>\
         <Type>Sender</Type><Code>AccessDenied</Code><Message>User: arn:aws:iam::111122223333:user/ana is not \
         authorized to perform: iam:ListUsers on resource: arn:aws:iam::111122223333:user/ because no \
         identity-based policy allows the iam:ListUsers action</Message></Error><RequestId>id</RequestId>\
         </ErrorResponse>"
    );
}

#[tokio::test]
async fn simulations_report_policy_decisions() {
    let account = Account::new().await;
    let policy = r#"{"Statement": [
        {"Effect": "Allow", "Action": "sqs:*", "Resource": "*"},
        {"Effect": "Deny", "Action": "sqs:PurgeQueue", "Resource": "*",
         "Condition": {"StringEquals": {"aws:RequestedRegion": "eu-west-1"}}}]}"#;
    let form = format!(
        "Action=SimulateCustomPolicy&PolicyInputList.member.1={}&ActionNames.member.1=sqs:PurgeQueue\
         &ActionNames.member.2=sns:Publish",
        encoded(policy)
    );
    let region = "&ContextEntries.member.1.ContextKeyName=aws:RequestedRegion\
                  &ContextEntries.member.1.ContextKeyType=string\
                  &ContextEntries.member.1.ContextKeyValues.member.1=eu-west-1";
    account
        .assert_responses(&[
            (
                &form,
                "<EvalDecision>allowed</EvalDecision><EvalResourceName>*</EvalResourceName>\
                <MatchedStatements><member><EndPosition><Column>64</Column><Line>2</Line></EndPosition><SourcePolicyId>PolicyInputList.1<",
            ),
            (
                &form,
                "<MissingContextValues><member>aws:requestedregion</member>",
            ),
            (
                &form,
                "<EvalActionName>sns:Publish</EvalActionName><EvalDecision>implicitDeny<",
            ),
            (&(form.clone() + region), "<EvalDecision>explicitDeny<"),
            (
                &(form.clone() + "&MaxItems=1&Marker=000000000"),
                "<EvaluationResults><member><EvalActionName>sns:",
            ),
        ])
        .await;
}
