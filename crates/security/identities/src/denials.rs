//! Records the requests that would be denied if authentication were enabled. Operators review them
//! before they enable authentication.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use squorum_types::Timestamp;

/// Maximum number of distinct denials to keep. The least recently seen denial is evicted first.
const ENTRIES_MAX: usize = 1024;
/// Maximum length of each stored string, in bytes. The strings come from unauthenticated clients,
/// so longer ones are truncated.
const TEXT_BYTES_MAX: usize = 512;

/// Describes a group of similar requests that succeeded only because authentication is disabled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedDenial {
    /// The access key ID, or `anonymous` for unsigned requests.
    pub access_key_id: String,
    pub source_address: String,
    /// The denied action, such as `sqs:SendMessage`. Empty if the request would be rejected because
    /// of its signature.
    pub action: String,
    pub resource: String,
    /// The error message that the client would receive.
    pub reason: String,
    pub count: u64,
    pub last_at: Timestamp,
}

#[derive(Debug, Default)]
pub struct ObservedDenials {
    // The lock is held only while one denial is recorded or the denials are copied.
    entries: Mutex<BTreeMap<[String; 4], ObservedDenial>>,
}

impl ObservedDenials {
    pub fn record(&self, mut denial: ObservedDenial) {
        for text in [
            &mut denial.access_key_id,
            &mut denial.resource,
            &mut denial.reason,
        ] {
            text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
            text.shrink_to_fit();
        }
        let key = [
            denial.access_key_id.clone(),
            denial.source_address.clone(),
            denial.action.clone(),
            denial.resource.clone(),
        ];
        let mut entries = self.entries.lock();
        if let Some(known) = entries.get_mut(&key) {
            known.count += 1;
            known.last_at = denial.last_at;
            known.reason = denial.reason;
            return;
        }
        if entries.len() >= ENTRIES_MAX {
            let oldest = entries.iter().min_by_key(|(_, denial)| denial.last_at);
            if let Some(oldest) = oldest.map(|(key, _)| key.clone()) {
                entries.remove(&oldest);
            }
        }
        entries.insert(key, denial);
    }

    /// Returns the recorded denials, most recent first.
    pub fn read(&self) -> Vec<ObservedDenial> {
        let mut denials: Vec<_> = self.entries.lock().values().cloned().collect();
        denials.sort_by_key(|denial| std::cmp::Reverse(denial.last_at));
        denials
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_most_recent_denials_are_kept() {
        let denials = ObservedDenials::default();
        for number in 0..=ENTRIES_MAX as u64 {
            denials.record(ObservedDenial {
                access_key_id: number.to_string(),
                source_address: String::new(),
                action: String::new(),
                resource: "€".repeat(TEXT_BYTES_MAX),
                reason: String::new(),
                count: 1,
                last_at: Timestamp(number),
            });
        }
        let entries = denials.read();
        assert_eq!(entries.len(), ENTRIES_MAX);
        assert_eq!(entries[0].access_key_id, ENTRIES_MAX.to_string());
        assert!(entries[0].resource.len() <= TEXT_BYTES_MAX);
    }
}
