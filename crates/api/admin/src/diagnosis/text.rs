//! Formats the values that appear in explanations.

use std::time::Duration;

use squorum_types::QueueArn;

/// Formats a count with a noun, adding a plural "s" unless the count is 1.
pub(super) fn count(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Formats a duration in the largest unit of which it has at least two, such as `90 minutes`.
pub(super) fn duration(time: Duration) -> String {
    let (seconds, units) = (
        time.as_secs(),
        [(86_400, "day"), (3_600, "hour"), (60, "minute")],
    );
    let unit = units.into_iter().find(|(length, _)| seconds >= 2 * length);
    let (length, name) = unit.unwrap_or((1, "second"));
    count(seconds / length, name)
}

/// Returns a command's argument for a queue. A plain name would depend on the user's region.
pub(super) fn argument(queue: &QueueArn) -> String {
    format!("{}/{}/{}", queue.account, queue.region, queue.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_use_the_largest_sensible_unit() {
        let texts =
            [1, 119, 120, 5_400, 7_200, 345_600].map(|it| duration(Duration::from_secs(it)));
        assert_eq!(
            texts,
            [
                "1 second",
                "119 seconds",
                "2 minutes",
                "90 minutes",
                "2 hours",
                "4 days"
            ]
        );
    }
}
