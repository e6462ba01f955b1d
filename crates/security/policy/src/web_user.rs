use std::collections::BTreeMap;
use std::slice;

/// The prefixes of the condition keys that Squorum supplies itself. A provider whose host has one of
/// these names must not be able to set keys such as `aws:SourceIp`.
const SERVICE_PREFIXES: [&str; 3] = ["aws", "iam", "sts"];

/// The subject of a verified OIDC token. It has no policies, and can only assume a role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebUser {
    /// The issuer's URL without its scheme.
    pub provider: String,
    /// A second name by which policies can refer to the provider.
    pub alias: Option<String>,
    pub subject: String,
    pub audience: String,
    pub claims: Claims,
}

/// The values of a token's other claims, by lowercase name. A name has several lists of values if
/// the token has claims whose names differ only in case.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Claims(BTreeMap<String, Vec<Vec<String>>>);

impl FromIterator<(String, Vec<String>)> for Claims {
    fn from_iter<I: IntoIterator<Item = (String, Vec<String>)>>(claims: I) -> Claims {
        let mut by_name = BTreeMap::<_, Vec<_>>::new();
        for (name, values) in claims {
            by_name.entry(name.to_lowercase()).or_default().push(values);
        }
        Claims(by_name)
    }
}

impl Claims {
    /// Returns all values of the claims with a lowercase name.
    pub fn values(&self, name: &str) -> impl Iterator<Item = &String> {
        self.0.get(name).into_iter().flatten().flatten()
    }
}

impl WebUser {
    pub fn provider_arn(&self, account: &str) -> String {
        format!("arn:aws:iam::{account}:oidc-provider/{}", self.provider)
    }

    /// Returns `true` if a `Federated` principal names this user's provider in `account`.
    pub(crate) fn has_provider(&self, arn: &str, account: &str) -> bool {
        let ["arn", _, "iam", "", owner, resource] = Vec::from_iter(arn.splitn(6, ':'))[..] else {
            return false;
        };
        let name = resource.strip_prefix("oidc-provider/");
        owner == account && self.names().any(|it| Some(it) == name)
    }

    /// Returns the values of each claim that the lowercase condition key `PROVIDER:NAME` refers to.
    pub(crate) fn claims_for(&self, key: &str) -> Option<Vec<&[String]>> {
        self.names().find_map(|provider| {
            let provider = provider.to_lowercase();
            match key.strip_prefix(&provider)?.strip_prefix(':')? {
                "sub" => Some(vec![slice::from_ref(&self.subject)]),
                "aud" => Some(vec![slice::from_ref(&self.audience)]),
                _ if SERVICE_PREFIXES.contains(&provider.as_str()) => None,
                name => Some(self.claims.0.get(name)?.iter().map(Vec::as_slice).collect()),
            }
        })
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        std::iter::once(self.provider.as_str()).chain(self.alias.as_deref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(provider: &str) -> WebUser {
        let claim = ("SourceIp".to_owned(), vec!["192.0.2.1".to_owned()]);
        WebUser {
            provider: provider.to_owned(),
            alias: Some("kubernetes".to_owned()),
            subject: "worker".to_owned(),
            audience: "squorum".to_owned(),
            claims: Claims::from_iter([claim]),
        }
    }

    #[test]
    fn a_claim_is_a_key_only_under_the_names_of_its_provider() {
        for (provider, key, is_present) in [
            ("Example.com/Shop", "example.com/shop:sourceip", true),
            ("example.com", "kubernetes:sourceip", true),
            ("example.com", "example.com.other:sourceip", false),
            ("example.com", "aws:sourceip", false),
            ("AWS", "aws:sourceip", false),
            ("sts", "sts:sub", true),
            ("sts:8443", "sts:8443:sourceip", true),
        ] {
            let user = user(provider);
            assert_eq!(user.claims_for(key).is_some(), is_present, "{key}");
        }
    }
}
