//! Distinguishes well-known region names from custom ones.

use squorum_types::Region;

/// Maximum number of custom (non-AWS) regions in which an account's users and roles may create
/// queues. Topics have a separate limit of the same size. Neither limit applies if
/// `--allowed-regions` is set.
pub(super) const CUSTOM_REGIONS_MAX: usize = 16;

/// The regions listed in `partitions.json` in botocore 1.44.5. Newer AWS regions are treated as
/// custom regions.
const AWS: &str = "af-south-1 ap-east-1 ap-east-2 ap-northeast-1 ap-northeast-2 ap-northeast-3 ap-south-1 \
    ap-south-2 ap-southeast-1 ap-southeast-2 ap-southeast-3 ap-southeast-4 ap-southeast-5 \
    ap-southeast-6 ap-southeast-7 aws-cn-global aws-global aws-iso-b-global aws-iso-e-global \
    aws-iso-f-global aws-iso-global aws-us-gov-global ca-central-1 ca-west-1 cn-north-1 \
    cn-northwest-1 eu-central-1 eu-central-2 eu-isoe-west-1 eu-north-1 eu-south-1 eu-south-2 \
    eu-west-1 eu-west-2 eu-west-3 eusc-de-east-1 il-central-1 me-central-1 me-south-1 me-west-1 \
    mx-central-1 sa-east-1 sa-west-1 us-east-1 us-east-2 us-gov-east-1 us-gov-west-1 \
    us-iso-east-1 us-iso-west-1 us-isob-east-1 us-isob-west-1 us-isof-east-1 us-isof-south-1 \
    us-west-1 us-west-2";
/// Region names that are commonly used with local SQS emulators.
const LOCAL: [&str; 4] = ["elasticmq", "local", "localhost", "localstack"];

pub(super) fn is_custom(region: &Region) -> bool {
    !AWS.split(' ').chain(LOCAL).any(|it| it == region.as_str())
}

/// Returns the number of an account's regions to read when checking [`CUSTOM_REGIONS_MAX`]. The
/// account may also use any of the well-known regions, so we allow for all of those as well.
pub(super) fn regions_to_read() -> usize {
    AWS.split(' ').count() + LOCAL.len() + CUSTOM_REGIONS_MAX
}
