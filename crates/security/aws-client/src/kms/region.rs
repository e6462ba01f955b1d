//! Determines which region to use when signing KMS requests.

/// Returns the region that is named in the key's ARN. If there is none and the host is an AWS
/// endpoint, returns the region from the host name instead.
pub(crate) fn implied_by<'a>(key_id: &'a str, host: &'a str) -> Option<&'a str> {
    let from_arn = key_id
        .strip_prefix("arn:")
        .and_then(|arn| arn.split(':').nth(2));
    let from_host = || {
        let is_aws = [".amazonaws.com", ".amazonaws.com.cn", ".api.aws"];
        let is_aws = is_aws.iter().any(|suffix| host.ends_with(suffix));
        let labels = host.split('.');
        let mut from_service = labels.skip_while(|label| !matches!(*label, "kms" | "kms-fips"));
        from_service.nth(1).filter(|_| is_aws)
    };
    from_arn
        .filter(|region| !region.is_empty())
        .or_else(from_host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_arn_takes_precedence_over_the_endpoint() {
        let arn = "arn:aws:kms:eu-west-1:111122223333:key/1";
        let private_link = "vpce-1.kms.ap-south-1.vpce.amazonaws.com";
        for (key_id, host, region) in [
            (arn, "kms.us-east-2.amazonaws.com", Some("eu-west-1")),
            ("alias/a", "kms.us-east-2.amazonaws.com", Some("us-east-2")),
            ("alias/a", "kms-fips.us-west-1.api.aws", Some("us-west-1")),
            ("alias/a", private_link, Some("ap-south-1")),
            ("alias/a", "kms.example.test", None),
        ] {
            assert_eq!(implied_by(key_id, host), region, "{key_id} at {host}");
        }
    }
}
