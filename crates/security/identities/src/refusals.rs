//! Who would be refused if the cluster were closed: what its owner has to know before he closes it.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use squorum_types::Timestamp;

/// Different refusals that are kept, at most: the latest ones.
const KEPT_MAX: usize = 1024;
/// Strangers choose the texts; longer ones are cut.
const TEXT_BYTES_MAX: usize = 512;

/// Requests that were served and would not be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedRefusal {
    /// An access key's id, or `anonymous`.
    pub access_key_id: String,
    pub source_address: String,
    /// For example `sqs:SendMessage`; empty if the signature alone is enough to refuse.
    pub action: String,
    pub resource: String,
    /// As the client would be told.
    pub reason: String,
    pub count: u64,
    pub last_at: Timestamp,
}

#[derive(Debug, Default)]
pub struct Refusals {
    // Held for one request that would be refused.
    kept: Mutex<BTreeMap<[String; 4], ObservedRefusal>>,
}

impl Refusals {
    pub fn note(&self, mut refusal: ObservedRefusal) {
        for text in [
            &mut refusal.access_key_id,
            &mut refusal.resource,
            &mut refusal.reason,
        ] {
            text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
            text.shrink_to_fit();
        }
        let key = [
            refusal.access_key_id.clone(),
            refusal.source_address.clone(),
            refusal.action.clone(),
            refusal.resource.clone(),
        ];
        let mut kept = self.kept.lock();
        if let Some(known) = kept.get_mut(&key) {
            known.count += 1;
            known.last_at = refusal.last_at;
            known.reason = refusal.reason;
            return;
        }
        if kept.len() >= KEPT_MAX {
            let oldest = kept.iter().min_by_key(|(_, refusal)| refusal.last_at);
            if let Some(oldest) = oldest.map(|(key, _)| key.clone()) {
                kept.remove(&oldest);
            }
        }
        kept.insert(key, refusal);
    }

    /// The latest first.
    pub fn read(&self) -> Vec<ObservedRefusal> {
        let mut refusals: Vec<_> = self.kept.lock().values().cloned().collect();
        refusals.sort_by_key(|refusal| std::cmp::Reverse(refusal.last_at));
        refusals
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_are_kept_in_bounded_memory() {
        let refusals = Refusals::default();
        for number in 0..=KEPT_MAX as u64 {
            refusals.note(ObservedRefusal {
                access_key_id: number.to_string(),
                source_address: String::new(),
                action: String::new(),
                resource: "€".repeat(TEXT_BYTES_MAX),
                reason: String::new(),
                count: 1,
                last_at: Timestamp(number),
            });
        }
        let kept = refusals.read();
        assert_eq!(kept.len(), KEPT_MAX);
        assert_eq!(kept[0].access_key_id, KEPT_MAX.to_string());
        assert!(kept[0].resource.len() <= TEXT_BYTES_MAX);
    }
}
