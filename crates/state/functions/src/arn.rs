use std::fmt;

use squorum_types::{AccountId, Region};

const NAME_BYTES_MAX: usize = 64;
const QUALIFIER_BYTES_MAX: usize = 128;

/// A function ARN of the form `arn:aws:lambda:REGION:ACCOUNT:function:NAME[:QUALIFIER]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FunctionArn {
    pub region: Region,
    pub account: AccountId,
    /// The function's name, followed by a colon and a version or alias if there is one.
    qualified_name: String,
}

impl FunctionArn {
    /// Parses a complete ARN.
    pub fn parse(text: &str) -> Option<FunctionArn> {
        let (region, account, name) = split(text, "function")?;
        FunctionArn::new(region, account, name)
    }

    /// Parses the `FunctionName` parameter of the Lambda API, which is a name, a partial ARN or a
    /// complete ARN. `region` and `account` supply the parts that it omits.
    pub fn resolve(text: &str, region: &Region, account: &AccountId) -> Option<FunctionArn> {
        if text.starts_with("arn:") {
            return FunctionArn::parse(text);
        }
        let (account, name) = match text.split_once(":function:") {
            Some((account, name)) => (AccountId::parse(account)?, name),
            None => (account.clone(), text),
        };
        FunctionArn::new(region.clone(), account, name)
    }

    fn new(region: Region, account: AccountId, name: &str) -> Option<FunctionArn> {
        FunctionArn::is_valid_name(name).then(|| FunctionArn {
            region,
            account,
            qualified_name: name.to_owned(),
        })
    }

    /// Returns `true` if `text` is a function name with an optional qualifier.
    pub fn is_valid_name(text: &str) -> bool {
        let is_word = |word: &str, bytes_max| {
            let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
            (1..=bytes_max).contains(&word.len()) && word.bytes().all(is_allowed)
        };
        let (name, qualifier) = text.split_once(':').unwrap_or((text, "$LATEST"));
        is_word(name, NAME_BYTES_MAX)
            && (qualifier == "$LATEST" || is_word(qualifier, QUALIFIER_BYTES_MAX))
    }

    /// Returns the name without its qualifier.
    pub fn name(&self) -> &str {
        self.qualified_name.split(':').next().unwrap_or_default()
    }

    pub fn qualified_name(&self) -> &str {
        &self.qualified_name
    }
}

impl fmt::Display for FunctionArn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (region, account, name) = (&self.region, &self.account, &self.qualified_name);
        let partition = region.partition();
        write!(
            f,
            "arn:{partition}:lambda:{region}:{account}:function:{name}"
        )
    }
}

/// A mapping ARN of the form `arn:aws:lambda:REGION:ACCOUNT:event-source-mapping:UUID`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MappingArn {
    pub region: Region,
    pub account: AccountId,
    pub uuid: String,
}

impl MappingArn {
    pub fn parse(text: &str) -> Option<MappingArn> {
        let (region, account, uuid) = split(text, "event-source-mapping")?;
        Some(MappingArn {
            region,
            account,
            uuid: uuid.to_owned(),
        })
    }
}

impl fmt::Display for MappingArn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (region, account, uuid) = (&self.region, &self.account, &self.uuid);
        let partition = region.partition();
        write!(
            f,
            "arn:{partition}:lambda:{region}:{account}:event-source-mapping:{uuid}"
        )
    }
}

/// Splits the ARN of a Lambda resource of the given type into its region, account and name.
fn split<'a>(text: &'a str, resource_type: &str) -> Option<(Region, AccountId, &'a str)> {
    let parts: Vec<_> = text.splitn(7, ':').collect();
    let ["arn", partition, "lambda", region, account, kind, name] = parts[..] else {
        return None;
    };
    let region = Region::parse(region).filter(|it| it.partition() == partition)?;
    (kind == resource_type).then_some((region, AccountId::parse(account)?, name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_is_named_by_its_name_a_partial_arn_or_a_complete_arn() {
        let resolve = |text| FunctionArn::resolve(text, &Region::default(), &AccountId::default());
        for (text, rest) in [
            ("f", "us-east-1:000000000000:function:f"),
            ("f:$LATEST", "us-east-1:000000000000:function:f:$LATEST"),
            (
                "111122223333:function:f:1",
                "us-east-1:111122223333:function:f:1",
            ),
            (
                "arn:aws:lambda:eu-west-1:111122223333:function:f:PROD",
                "eu-west-1:111122223333:function:f:PROD",
            ),
        ] {
            let arn = resolve(text).map(|arn| (arn.name().to_owned(), arn.to_string()));
            assert_eq!(
                arn,
                Some(("f".to_owned(), format!("arn:aws:lambda:{rest}")))
            );
        }
        for text in [
            "",
            "f:",
            "f:a:b",
            "a b",
            "1:function:f",
            "arn:aws:sqs:us-east-1:000000000000:f",
        ] {
            assert_eq!(resolve(text), None, "{text}");
        }
    }
}
