use thiserror::Error;

/// The error for an invalid policy document. The message matches the one that AWS returns.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{0}")]
pub struct PolicyError(pub String);

/// The ways in which a policy document can be invalid. Where AWS's message is vague, the variant also
/// holds the cause.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub(crate) enum Malformed {
    #[error("This policy contains invalid Json")]
    Json(String),
    #[error(
        "1 validation error detected: Value at 'policyDocument' failed to satisfy constraint: Member must have length less than or equal to 131072"
    )]
    TooLong,
    /// An element is missing, duplicated, unknown or of the wrong type.
    #[error("Syntax errors in policy.")]
    Syntax(String),
    /// An element has an invalid value, such as a malformed date, or `allow` instead of `Allow`.
    #[error("The policy failed legacy parsing")]
    Legacy(String),
    #[error("Statement IDs (SID) in a single policy must be unique.")]
    DuplicateSid,
    #[error(
        "Statement IDs (SID) must be alpha-numeric. Check that your input satisfies the regular expression [0-9A-Za-z]*"
    )]
    Sid,
    #[error("Policy statement must contain actions.")]
    NoAction,
    #[error("Policy statement must contain resources.")]
    NoResource,
    #[error("Actions/Conditions must be prefaced by a vendor, e.g., iam, sdb, ec2, etc.")]
    ActionWithoutVendor,
    #[error("Actions/Condition can contain only one colon.")]
    ActionColons,
    #[error("Vendor {0} is not valid")]
    ActionVendor(String),
    #[error("Resource {0} must be in ARN format or \"*\".")]
    InvalidArn(String),
    #[error("Partition \"{partition}\" is not valid for resource \"{resource}\".")]
    Partition { partition: String, resource: String },
    #[error("Resource vendor must be fully qualified and cannot contain regexes.")]
    ResourceVendor,
    #[error("Policy document should not specify a principal.")]
    PrincipalInIdentityPolicy,
    #[error("Missing required field Principal")]
    NoPrincipal,
    #[error("Invalid principal in policy: \"{kind}\":\"{name}\"")]
    Principal { kind: String, name: String },
    #[error("Has prohibited field {0}")]
    ResourceInTrustPolicy(&'static str),
    #[error("AssumeRole policy may only specify STS AssumeRole actions.")]
    TrustAction,
}

impl Malformed {
    pub(crate) fn syntax(cause: impl Into<String>) -> Malformed {
        Malformed::Syntax(cause.into())
    }

    pub(crate) fn cause(self) -> String {
        match self {
            Malformed::Json(cause) => format!("invalid JSON: {cause}"),
            Malformed::Syntax(cause) | Malformed::Legacy(cause) => cause,
            Malformed::TooLong => "the document is longer than 131072 bytes".to_owned(),
            other => other.to_string(),
        }
    }
}

impl From<Malformed> for PolicyError {
    fn from(malformed: Malformed) -> PolicyError {
        PolicyError(malformed.to_string())
    }
}
