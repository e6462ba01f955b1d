//! Derives the addresses of the other services from the address of the SQS endpoint.
//!
//! Squorum and the emulators serve every API on one port. AWS has a host for each service, which is
//! used only if the user has named a host of Amazon SQS.

use squorum_types::Region;

use crate::Address;

const AWS_DOMAINS: [&str; 3] = ["amazonaws.com", "amazonaws.com.cn", "api.aws"];

/// Returns the region and the domain of a host such as `sqs.eu-west-1.amazonaws.com`.
pub fn aws_region(sqs: &Address) -> Option<(Region, &str)> {
    let (region, domain) = sqs.host.strip_prefix("sqs.")?.split_once('.')?;
    let region = Region::parse(region)?;
    AWS_DOMAINS.contains(&domain).then_some((region, domain))
}

/// Returns `true` for any host of AWS.
pub(crate) fn is_amazon(address: &Address) -> bool {
    let is_below = |domain: &&str| address.host.ends_with(&format!(".{domain}"));
    AWS_DOMAINS.iter().any(is_below)
}

pub(super) fn of_service(sqs: &Address, service: &str) -> Address {
    match aws_region(sqs) {
        Some((region, domain)) => Address {
            host: format!("{service}.{region}.{domain}"),
            ..sqs.clone()
        },
        None => sqs.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::credentials::endpoint_address;

    #[test]
    fn only_a_host_of_amazon_sqs_leads_to_another_host() {
        let sns = |url| endpoint_address(url).map(|sqs| of_service(&sqs, "sns").host);
        assert_eq!(
            sns("https://sqs.eu-west-1.amazonaws.com").as_deref(),
            Some("sns.eu-west-1.amazonaws.com")
        );
        assert_eq!(
            sns("http://sqs.eu-west-1.example.test").as_deref(),
            Some("sqs.eu-west-1.example.test")
        );
        assert_eq!(sns("http://localhost:9324").as_deref(), Some("localhost"));
    }
}
