//! Finds the regions in which an account has queues or topics.

use squorum_meta::read;
use squorum_records::{RecordKey, RecordKind};
use squorum_store::{StoreError, View};
use squorum_topics::{TopicArn, records};
use squorum_types::service::ResourceKind;
use squorum_types::{AccountId, Region};

use super::regions::{CUSTOM_REGIONS_MAX, is_custom, regions_to_read};

pub(super) struct Inventory<'a, V> {
    pub(super) meta: &'a V,
    pub(super) account: &'a AccountId,
    pub(super) kind: ResourceKind,
}

impl<V: View> Inventory<'_, V> {
    pub(super) fn uses(&self, region: &Region) -> Result<bool, StoreError> {
        if self.kind == ResourceKind::Queue {
            return read::has_queues(self.meta, self.account, region);
        }
        let prefix = records::topic(&TopicArn::prefix(region, self.account));
        Ok(!read::records(self.meta, prefix.as_bytes()..&prefix.end(), 1)?.is_empty())
    }

    pub(super) fn has_too_many_custom_regions(&self) -> Result<bool, StoreError> {
        let regions = match self.kind {
            ResourceKind::Queue => read::queue_regions(self.meta, self.account, regions_to_read())?,
            ResourceKind::Topic => self.topic_regions()?,
        };
        let mut used = 0;
        for region in regions.iter().filter(|region| is_custom(region)) {
            used += usize::from(self.uses(region)?);
        }
        Ok(used >= CUSTOM_REGIONS_MAX)
    }

    /// Returns the regions in which any account has topics.
    ///
    /// Topics are sorted by ARN, and an ARN contains the region before the account, so all topics
    /// in a region are stored next to each other. The scan therefore reads one topic and then skips
    /// ahead to the next region.
    fn topic_regions(&self) -> Result<Vec<Region>, StoreError> {
        let all = RecordKey::all_of(RecordKind::Topic);
        let (mut start, end) = (all.as_bytes().clone(), all.end());
        let mut regions = Vec::new();
        while let Some(row) = read::records(self.meta, &start..&end, 1)?.pop() {
            let arn = str::from_utf8(&row.key[all.as_bytes().len()..]).ok();
            let region = arn.and_then(TopicArn::parse).map(|arn| arn.region);
            let region = region
                .ok_or_else(|| StoreError::Corruption("invalid topic record key".to_owned()))?;
            start = records::topic(&format!("arn:{}:sns:{region}:", region.partition())).end();
            regions.push(region);
        }
        Ok(regions)
    }
}
