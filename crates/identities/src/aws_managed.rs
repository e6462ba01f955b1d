//! Policies that every AWS account has from the start, as far as they are about what Squorum serves.

/// A policy that nobody made and nobody can change.
#[derive(Clone, Copy, Debug)]
pub struct AwsManaged {
    pub name: &'static str,
    /// As AWS has it.
    pub id: &'static str,
    pub document: &'static str,
}

impl AwsManaged {
    pub fn arn(&self) -> String {
        format!("arn:aws:iam::aws:policy/{}", self.name)
    }

    pub fn find(arn: &str) -> Option<&'static AwsManaged> {
        let name = arn.strip_prefix("arn:aws:iam::aws:policy/")?;
        AWS_MANAGED.iter().find(|policy| policy.name == name)
    }
}

pub const AWS_MANAGED: [AwsManaged; 7] = [
    AwsManaged {
        name: "AdministratorAccess",
        id: "ANPAIWMBCKSKIEE64ZLYK",
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "AmazonSNSFullAccess",
        id: "ANPAJWEKLCXXUNT2SOLSG",
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["sns:*"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "AmazonSNSReadOnlyAccess",
        id: "ANPAIZGQCQTFOFPMHSB6W",
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["sns:GetTopicAttributes","sns:List*"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "AmazonSQSFullAccess",
        id: "ANPAI65L554VRJ33ECQS6",
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["sqs:*"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "AmazonSQSReadOnlyAccess",
        id: "ANPAIUGSSQY362XGCM6KW",
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["sqs:GetQueueAttributes","sqs:GetQueueUrl","sqs:ListDeadLetterSourceQueues","sqs:ListQueues","sqs:ListMessageMoveTasks","sqs:ListQueueTags"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "IAMFullAccess",
        id: "ANPAI7XKCFMBPM3QQRRVQ",
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["iam:*"],"Resource":"*"}]}"#,
    },
    AwsManaged {
        name: "IAMReadOnlyAccess",
        id: "ANPAJKSO7NDY4T57MWDSQ",
        document: r#"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["iam:Get*","iam:List*","iam:Simulate*"],"Resource":"*"}]}"#,
    },
];
