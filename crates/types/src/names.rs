//! The names to which Squorum gives a meaning, and the detection of their misspellings. A misspelled
//! name would otherwise be stored as an ordinary tag or attribute, and have no effect.

use strsim::{osa_distance, sorensen_dice};

use crate::controls::{Control, PREFIX};

/// The message attribute that sets the time at which a message becomes visible.
pub const DELIVER_AT: &str = "squorum.deliver-at";
/// The queue tag that specifies how many seconds a consumer may need for one message.
pub const PROCESSING_TIME_TAG: &str = "squorum:processing-seconds";
/// The tag that holds the name of the resources file that created a resource.
pub const RESOURCES_FILE_TAG: &str = "squorum:resources-file";

const NAMESPACE: &str = "squorum";

/// Returns the right spelling if `key` is a near miss of one of Squorum's queue tags. Keys that start
/// with [`PREFIX`] are left to [`Controls`](crate::controls::Controls), which rejects unknown ones.
pub fn intended_tag(key: &str) -> Option<String> {
    let given = after_namespace(key).filter(|_| !key.starts_with(PREFIX))?;
    let has_prefix = (key.rsplit_once(':').and_then(|it| after_namespace(it.0)))
        .is_some_and(|group| osa_distance(&group, "control") <= 2);
    let similarity = |it: &Control| sorensen_dice(&given, &fold(it.name()));
    let control =
        (Control::ALL.into_iter()).max_by(|a, b| similarity(a).total_cmp(&similarity(b)))?;
    if has_prefix || is_near(&given, &fold(control.name())) {
        return Some(control.key());
    }
    let control = control.key();
    let mut names = [control.as_str(), PROCESSING_TIME_TAG, RESOURCES_FILE_TAG].into_iter();
    names.find(|it| is_misspelling(key, it)).map(str::to_owned)
}

/// Returns `true` if `given` differs from Squorum's `name` only in case, separators or a typo.
pub fn is_misspelling(given: &str, name: &str) -> bool {
    let rest = after_namespace(given).filter(|_| given != name);
    rest.is_some_and(|rest| is_near(&rest, &fold(&name[NAMESPACE.len()..])))
}

/// Allows one edit for every four letters, and a missing last word.
fn is_near(given: &str, name: &str) -> bool {
    osa_distance(given, name) <= name.len() / 4 || (given.len() > 8 && name.starts_with(given))
}

/// Returns the folded rest of a name that starts with the namespace, which may have one typo.
fn after_namespace(name: &str) -> Option<String> {
    // One typo leaves one end of the word intact. This rules out most names without allocating.
    let is_end = |it: &[u8]| it.eq_ignore_ascii_case(b"squ") || it.eq_ignore_ascii_case(b"rum");
    name.as_bytes().windows(3).take(8).find(|it| is_end(it))?;
    let name = fold(name);
    let splits = (6..=8).filter_map(|length| name.split_at_checked(length));
    let splits = splits.map(|(head, rest)| (osa_distance(head, NAMESPACE), rest));
    let (distance, rest) = splits.min_by_key(|it| it.0)?;
    (distance <= 1).then(|| rest.to_owned())
}

fn fold(name: &str) -> String {
    name.to_lowercase()
        .replace(|c: char| !c.is_alphanumeric(), "")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tags() -> Vec<String> {
        let others = [PROCESSING_TIME_TAG, RESOURCES_FILE_TAG].map(str::to_owned);
        Vec::from_iter(Control::ALL.map(Control::key).into_iter().chain(others))
    }

    #[test]
    fn near_misses_get_the_right_spelling() {
        for (given, intended) in [
            ("squorum:controls:paused", "squorum:control:paused"),
            ("squorum:controls:pause-until", "squorum:control:paused"),
            ("squorum:pause", "squorum:control:paused"),
            ("squorum:ctrl:paused", "squorum:control:paused"),
            ("Squorum:Control:MaxRate", "squorum:control:max-rate"),
            ("SQUORUM_MAX_IN_FLIGHT", "squorum:control:max-in-flight"),
            ("sqourum/control/retry-delay", "squorum:control:retry-delay"),
            ("squorum:processing_second", PROCESSING_TIME_TAG),
            ("squorum:resources", RESOURCES_FILE_TAG),
        ] {
            assert_eq!(intended_tag(given).as_deref(), Some(intended), "{given}");
        }
        for given in [
            "squorum.deliver_at",
            "X-Squorum-DeliverAt",
            "sqorum.delivery-at",
        ] {
            assert!(is_misspelling(given, DELIVER_AT), "{given}");
        }
    }

    #[test]
    fn correct_and_unrelated_names_are_accepted() {
        let unrelated = "paused control:paused squorum squorum:owner squorum:cause squorum:controller \
            squorum:controller:name quorum-size forum:processing-seconds deliver-at squorum.trace-id \
            squorum.delivery-id squorum.deliver-at squorüm:ü";
        let unrelated = unrelated.split(' ').map(str::to_owned);
        for name in tags().into_iter().chain(unrelated) {
            assert_eq!(intended_tag(&name), None, "{name}");
            assert!(!is_misspelling(&name, DELIVER_AT), "{name}");
        }
    }

    #[test]
    fn every_single_typo_is_found() {
        for name in tags() {
            for position in 0..name.len() - 1 {
                let mut edits = [(); 4].map(|()| name.clone().into_bytes());
                edits[0].remove(position);
                edits[1].insert(position, b'z');
                edits[2][position] = b'z';
                edits[3].swap(position, position + 1);
                for edit in edits {
                    let given = String::from_utf8_lossy(&edit);
                    if given != name && !given.starts_with(PREFIX) {
                        assert_eq!(intended_tag(&given), Some(name.clone()), "{given}");
                    }
                }
            }
        }
    }
}
