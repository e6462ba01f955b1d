use squorum_policy::PolicyDecision;

use crate::notation::Policies;

/// A table of test cases, written in the format that the `notation` module describes.
///
/// Each row lists policies, followed by requests and their expected decisions: `yes` for allow,
/// `no` for implicit deny and `deny` for explicit deny. `same` reuses the policies of the previous
/// row.
const CASES: &str = "
                                                     | U Send: no
i: Allow * on *                                      | U Send: yes
i: Allow * on alice_queue_*                          | U CreateQueue alice_queue_1: yes; U Send bob_queue: no
q: Allow user:ana Send + i: Allow Receive            | U Send: yes; U Receive: yes
i: Allow Send                                        | U SendBatch: yes; U DeleteMessage: no
i: Allow Get*,List* on *; Deny *Attributes on *      | U GetQueueUrl: yes; U GetQueueAttributes: deny; U PurgeQueue: no
                                                     | root PurgeQueue: yes
q: Deny * Send                                       | root Send: deny
                                                     | anon Receive: no
q: Allow * Receive                                   | anon Receive: yes
q: Allow account:O Receive                           | anon Receive: no

q: Allow session:S Send + b: Allow Receive + s: Allow Receive | S Send: yes
q: Allow role:R Send                                 | S Send: yes
q: Allow role:R Send + b: Allow Receive              | S Send: no
q: Allow role:R Send + s: Allow Receive              | S Send: no
q: Allow user:ana Send + b: Allow Receive            | U Send: yes
q: Allow user:ana Send + b: Allow * on *; Deny Send  | U Send: deny
q: Allow account:O Send                              | U Send: no
q: Allow account:O Send + i: Allow Send              | U Send: yes
q: Allow account:O Send + i: Allow Send + b: Allow Receive | S Send: no
q: Allow * Send + b: Allow Receive                   | S Send: yes
q: Allow * Send if ArnEquals PrincipalArn role:R + b: Allow Receive + s: Allow Receive | S Send: yes
q: Allow * Send if ArnEquals PrincipalArn role:R + i: Deny Send | S Send: deny
i: Allow * + s: Allow Receive                        | S Send: no
i: Allow Send + b: Allow Receive                     | U Send: no
b: Allow * on *                                      | U Send: no

q: Allow account:X Send + i: Allow Send              | X/U Send: yes
q: Allow account:X Send                              | X/U Send: no
q: Allow X/user:ana Send                             | X/U Send: no
q: Allow * Send                                      | X/U Send: no
i: Allow * on *                                      | X/U Send: no
q: Allow account:X Send                              | X/root Send: yes
q: Allow account:X * + i: Allow * on *               | X/U DeleteQueue: no
q: Allow account:X *; Deny account:X Send + i: Allow * on * | X/U Send: deny

q: Allow * Receive if DateGreaterThan CurrentTime 2009-01-31T12:00Z and DateLessThan CurrentTime 2009-01-31T15:00Z | anon Receive CurrentTime=2009-01-31T13:00Z: yes; anon Receive CurrentTime=2009-01-31T15:00Z: no
q: Allow * Send if IpAddress SourceIp 192.0.2.0/24 and NotIpAddress SourceIp 192.0.2.188/32; Deny * * if IpAddress SourceIp 12.148.72.0/23 | anon Send SourceIp=192.0.2.7: yes; anon Send SourceIp=192.0.2.188: no
same                                                 | anon Send SourceIp=12.148.73.255: deny; anon Send SourceIp=12.148.74.0: no
q: Deny * Send if StringNotEquals SourceVpce vpce-1 + i: Allow Send | U Send SourceVpce=vpce-1: yes; U Send SourceVpce=vpce-2: deny; U Send: deny
q: Deny * * if Bool SecureTransport false + i: Allow Send | U Send SecureTransport=false: deny; U Send SecureTransport=true: yes
q: Allow sns Send if ArnEquals SourceArn topic:t     | SNS Send: yes
q: Allow sns Send if ArnEquals SourceArn topic:t2    | SNS Send: no
q: Allow sns Send if ArnEquals SourceArn topic:t     | U Send: no
q: Allow * Send                                      | SNS Send: yes
q: Deny !account:O,user:ana * + i: Allow *           | U Send: yes
q: Deny !account:O,role:R * + i: Allow *             | S Send: deny
q: Deny !account:O,role:R,session:S * + i: Allow *   | S Send: yes
q: Deny * * if ArnNotEquals PrincipalArn user:ana; Allow * * | U Send: yes; anon Send: deny
q: Allow * *; Deny * * if StringNotEqualsIfExists SourceVpc vpc-1 and BoolIfExists PrincipalIsAWSService false | U Send: deny; U Send SourceVpc=vpc-1: yes; SNS Send: yes

i: Allow Send if StringEquals username john          | John Send: no
i: Allow Send if StringEqualsIgnoreCase username john | John Send: yes
i: Allow Send if StringEquals username an*           | U Send: no
i: Allow Send if StringLike username an?             | U Send: yes
i: Allow Send if DateGreaterThan TokenIssueTime 2020-01-01 | U Send: no
i: Allow Send if Null TokenIssueTime false           | S Send: yes; U Send: no
i: Allow *; Deny * if BoolIfExists MultiFactorAuthPresent false | U Send: deny
i: Allow *; Deny * if Bool MultiFactorAuthPresent false | U Send: yes
i: Allow Send if StringEquals PrincipalTag/dept hr,legal and ArnNotLike PrincipalArn user:m*,user:n* | U Send PrincipalTag/dept=legal: yes; U Send PrincipalTag/dept=it: no; mary Send PrincipalTag/dept=hr: no
i: Allow TagQueue if ForAllValues:StringEquals TagKeys env,cost | U TagQueue TagKeys=env,cost: yes; U TagQueue TagKeys=env,dept: no; U TagQueue: yes
i: Allow TagQueue if ForAnyValue:StringEquals TagKeys env,cost | U TagQueue TagKeys=env,dept: yes; U TagQueue: no
i: Allow TagQueue if StringEquals TagKeys env,cost   | U TagQueue TagKeys=env: no
i: Allow TagQueue if ForAllValues:StringEquals TagKeys env,cost and Null TagKeys false | U TagQueue: no

i: Allow SQS:sendmessage                             | U Send: yes
i: Allow Send on Orders                              | U Send orders: no
i: Allow * on ${aws:username}-queue                  | U Send ana-queue: yes; U Send bob-queue: no
i-2008: Allow * on ${aws:username}-queue             | U Send ana-queue: no
i: Allow * on ${aws:username}-queue                  | S Send R-queue: no
i: Allow * on ${aws:PrincipalTag/team,'all'}-queue   | U Send qa-queue PrincipalTag/team=qa: yes; U Send all-queue: yes; U Send qa-queue PrincipalTag/team=*: no
i: Allow !iam:* on *                                 | U Send: yes
i: Allow * on *; Deny * on !pay,pay-*                | U Send pay-1: yes; U Send orders: deny
i: Deny * on !pay                                    | U Send pay: no
";

#[test]
fn decisions() {
    let mut policies = "";
    let mut evaluated = 0;
    for row in CASES.lines().filter(|row| !row.is_empty()) {
        let (own, requests) = row.split_once(" | ").unwrap();
        if own.trim() != "same" {
            policies = own;
        }
        let parsed = Policies::parse(policies);
        for request in requests.split("; ") {
            let (request, expected) = request.rsplit_once(": ").unwrap();
            let decision = match parsed.evaluate(request) {
                PolicyDecision::Allowed(_) => "yes",
                PolicyDecision::Denied(_) => "deny",
                PolicyDecision::NotAllowed(_) => "no",
            };
            assert_eq!(decision, expected, "{request} with {policies}");
            evaluated += 1;
        }
    }
    assert_eq!(evaluated, 94);
}

/// The colon in a variable name must not be treated as an ARN separator.
#[test]
fn variables_are_allowed_anywhere_in_a_condition_arn() {
    let own = "arn:aws:iam::${aws:PrincipalAccount}:user/${aws:username}";
    let policies = Policies::parse(&format!("i: Allow * if ArnLike PrincipalArn {own}"));
    assert!(policies.evaluate("U Send").is_allowed() && !policies.evaluate("S Send").is_allowed());
}

/// The value of a policy variable is matched literally, even if it contains wildcard characters.
#[test]
fn variable_values_are_matched_literally() {
    for policy in [
        "i: Allow * on q${aws:PrincipalTag/t}",
        "i: Allow * on * if StringLike RequestTag/t q${aws:PrincipalTag/t}",
        "i: Allow * on * if StringEquals RequestTag/t q${aws:PrincipalTag/t}",
    ] {
        let policies = Policies::parse(policy);
        for token in ["*", "?", ".", ")", "${*}", "\\w", "[a-z]"] {
            let evaluate = |name: &str| {
                let request = format!("U Send {name} PrincipalTag/t={token} RequestTag/t={name}");
                policies.evaluate(&request).is_allowed()
            };
            assert!(
                evaluate(&format!("q{token}")) && !evaluate("qa"),
                "{token} in {policy}"
            );
        }
    }
}

/// The root user of the owning account can replace a policy that denies everything, but cannot
/// bypass that policy for any other action.
#[test]
fn the_owner_can_replace_a_policy_that_denies_everything() {
    let policies = Policies::parse("q: Deny * *");
    for (request, expected) in [
        ("root SetQueueAttributes", true),
        ("root GetQueueAttributes", true),
        ("root Receive", false),
        ("root DeleteQueue", false),
        ("X/root SetQueueAttributes", false),
        ("U SetQueueAttributes", false),
    ] {
        assert_eq!(
            policies.evaluate(request).is_allowed(),
            expected,
            "{request}"
        );
    }
}

/// Checks which policies are needed to assume a role.
///
/// The trust policy is enough if it names a caller in the same account. If it only names the
/// account, or if the caller is in another account, an identity-based policy must also allow the
/// request. An identity-based policy alone is never enough.
#[test]
fn assuming_a_role_requires_its_trust_policy() {
    let own = " + i: Allow sts:AssumeRole on *";
    for (trust, caller, alone, with_own) in [
        ("", "U", false, false),
        ("t: Allow user:ana sts:AssumeRole", "U", true, true),
        ("t: Allow user:bob sts:AssumeRole", "U", false, false),
        ("t: Allow account:O sts:AssumeRole", "U", false, true),
        ("t: Allow role:R sts:AssumeRole", "S", true, true),
        ("t: Allow X/user:ana sts:AssumeRole", "X/U", false, true),
        ("t: Allow account:X sts:AssumeRole", "X/U", false, true),
        ("t: Allow sns sts:AssumeRole", "SNS", true, true),
        ("t: Allow account:O sts:AssumeRole", "root", false, false),
        ("t: Allow * sts:AssumeRole", "anon", false, false),
    ] {
        let request = format!("{caller} sts:AssumeRole");
        let is_allowed = |policies: &str| Policies::parse(policies).evaluate(&request).is_allowed();
        let found = (is_allowed(trust), is_allowed(&format!("{trust}{own}")));
        assert_eq!(found, (alone, with_own), "{caller} with {trust}");
    }
}

#[test]
fn access_denied_messages_match_aws() {
    let user = "User: arn:aws:iam::111122223333:user/ana is not authorized to perform: ";
    let session = "User: arn:aws:sts::111122223333:assumed-role/R/S is not authorized to perform: ";
    let queue = " on resource: arn:aws:sqs:us-east-1:111122223333:q";
    let send = "sqs:sendmessage";
    for (policies, request, expected) in [
        (
            "",
            "U SendBatch",
            format!(
                "{user}{send}{queue} because no identity-based policy allows the {send} action"
            ),
        ),
        (
            "",
            "anon Send",
            format!(
                "User: anonymous is not authorized to perform: {send}{queue} because no resource-based policy allows the {send} action"
            ),
        ),
        (
            "q: Deny * Send + i: Deny Send",
            "U Send",
            format!("{user}{send}{queue} with an explicit deny in a resource-based policy"),
        ),
        (
            "i: Deny Send",
            "S Send",
            format!("{session}{send}{queue} with an explicit deny in an identity-based policy"),
        ),
        (
            "i: Allow Send + b: Allow Receive",
            "U Send",
            format!("{user}{send}{queue} because no permissions boundary allows the {send} action"),
        ),
        (
            "i: Allow Send + s: Deny Send on *",
            "S Send",
            format!(
                "{session}{send}{queue} with an explicit deny in a session policy: arn:aws:iam::aws:policy/p"
            ),
        ),
        (
            "",
            "U iam:CreateUser",
            format!(
                "{user}iam:CreateUser{queue} because no identity-based policy allows the iam:CreateUser action"
            ),
        ),
        (
            "",
            "U sts:AssumeRole",
            format!("{user}sts:AssumeRole{queue}"),
        ),
    ] {
        assert_eq!(Policies::parse(policies).rejection(request), expected);
    }
}
