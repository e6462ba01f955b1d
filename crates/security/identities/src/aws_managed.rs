//! The AWS managed policies. Each one contains only the statements that apply to the services
//! Squorum provides.

/// A policy that exists in every account and cannot be changed.
#[derive(Clone, Copy, Debug)]
pub struct AwsManaged {
    pub name: &'static str,
    /// The policy ID that AWS uses.
    pub id: &'static str,
    /// The version of the original AWS policy that our copy is based on.
    pub version: u32,
    pub document: &'static str,
}

impl AwsManaged {
    const ARN_PREFIX: &str = "arn:aws:iam::aws:policy/";

    pub fn arn(&self) -> String {
        format!("{}{}", Self::ARN_PREFIX, self.name)
    }

    /// Returns `true` if `arn` has the form of an AWS managed policy ARN, even if Squorum does not
    /// provide that policy.
    pub fn is_arn(arn: &str) -> bool {
        arn.starts_with(Self::ARN_PREFIX)
    }

    pub fn find(arn: &str) -> Option<&'static AwsManaged> {
        let name = arn.strip_prefix(Self::ARN_PREFIX)?;
        AWS_MANAGED.iter().find(|policy| policy.name == name)
    }
}

/// A new policy needs a feature level, because a node that lacks the policy cannot authorize the
/// requests of a principal to which it is attached.
pub const AWS_MANAGED: [AwsManaged; 9] = [
    AwsManaged {
        name: "AdministratorAccess",
        id: "ANPAIWMBCKSKIEE64ZLYK",
        version: 1,
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "AmazonSNSFullAccess",
        id: "ANPAJWEKLCXXUNT2SOLSG",
        version: 2,
        document: r#"{"Version":"2012-10-17","Statement":[{"Sid":"SNSFullAccess","Effect":"Allow","Action":"sns:*","Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "AmazonSNSReadOnlyAccess",
        id: "ANPAIZGQCQTFOFPMHSB6W",
        version: 2,
        document: r#"{"Version":"2012-10-17","Statement":[{"Sid":"SNSReadOnlyAccess","Effect":"Allow","Action":["sns:GetTopicAttributes","sns:List*","sns:CheckIfPhoneNumberIsOptedOut","sns:GetEndpointAttributes","sns:GetDataProtectionPolicy","sns:GetPlatformApplicationAttributes","sns:GetSMSAttributes","sns:GetSMSSandboxAccountStatus","sns:GetSubscriptionAttributes"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "AmazonSQSFullAccess",
        id: "ANPAI65L554VRJ33ECQS6",
        version: 1,
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["sqs:*"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "AmazonSQSReadOnlyAccess",
        id: "ANPAIUGSSQY362XGCM6KW",
        version: 4,
        document: r#"{"Version":"2012-10-17","Statement":[{"Sid":"AmazonSQSReadOnlyAccess","Effect":"Allow","Action":["sqs:GetQueueAttributes","sqs:GetQueueUrl","sqs:ListDeadLetterSourceQueues","sqs:ListQueues","sqs:ListMessageMoveTasks","sqs:ListQueueTags"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "IAMFullAccess",
        id: "ANPAI7XKCFMBPM3QQRRVQ",
        version: 2,
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["iam:*"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "IAMReadOnlyAccess",
        id: "ANPAJKSO7NDY4T57MWDSQ",
        version: 4,
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["iam:GenerateCredentialReport","iam:GenerateServiceLastAccessedDetails","iam:Get*","iam:List*","iam:SimulateCustomPolicy","iam:SimulatePrincipalPolicy"],"Resource":"*"}]}"#,
    },
    // Unlike the AWS version of this policy, ours also excludes `squorum:*`. A power user on AWS
    // cannot administer the servers that run a service, so a power user should not be able to
    // administer a Squorum cluster either.
    AwsManaged {
        name: "PowerUserAccess",
        id: "ANPAJYRXTHIB4FOVS3ZXS",
        version: 12,
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","NotAction":["iam:*","organizations:*","account:*","squorum:*"],"Resource":"*"},{"Effect":"Allow","Action":["iam:CreateServiceLinkedRole","iam:DeleteServiceLinkedRole","iam:ListRoles"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "ReadOnlyAccess",
        id: "ANPAILL3HVNFSB6DCOWYQ",
        version: 192,
        document: r#"{"Version":"2012-10-17","Statement":[{"Sid":"ReadOnlyActions","Effect":"Allow","Action":["iam:Generate*","iam:Get*","iam:List*","iam:Simulate*","sns:Check*","sns:Get*","sns:List*","sqs:Get*","sqs:List*","sqs:Receive*","sts:GetAccessKeyInfo","sts:GetCallerIdentity","sts:GetSessionToken"],"Resource":"*"}]}"#,
    },
];
