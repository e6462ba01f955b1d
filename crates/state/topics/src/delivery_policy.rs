//! The delivery policy that applies to a subscription, and the retry schedule that it defines.

use std::time::Duration;

use serde::Serialize;
use serde_json::{Value, json};

const CONTENT_TYPE_DEFAULT: &str = "text/plain; charset=UTF-8";

/// The result of combining a subscription's delivery policy with its topic's policy and the
/// defaults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeliveryPolicy {
    pub retries: RetryPolicy,
    pub deliveries_per_second_max: Option<u64>,
    pub content_type: String,
}

/// A retry schedule, which has four phases: retries without a delay, retries at the minimum delay,
/// retries with a growing delay, and retries at the maximum delay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RetryPolicy {
    min_delay_target: u64,
    max_delay_target: u64,
    num_retries: u64,
    num_max_delay_retries: u64,
    num_no_delay_retries: u64,
    num_min_delay_retries: u64,
    backoff_function: String,
}

impl DeliveryPolicy {
    /// Combines two validated policies in JSON. Either may be empty.
    pub fn effective(of_topic: &str, of_subscription: &str) -> DeliveryPolicy {
        let [topic, own] = [of_topic, of_subscription].map(parse);
        let topic = &topic["http"];
        let may_override = topic["disableSubscriptionOverrides"] != true;
        let section = |name: &str, default: &str| match &own[name] {
            section if may_override && !section.is_null() => section,
            _ => &topic[default],
        };
        let throttle = section("throttlePolicy", "defaultThrottlePolicy");
        let request = section("requestPolicy", "defaultRequestPolicy");
        let content_type = request["headerContentType"].as_str();
        let retries = section("healthyRetryPolicy", "defaultHealthyRetryPolicy");
        DeliveryPolicy {
            retries: RetryPolicy::from_json(retries),
            deliveries_per_second_max: throttle["maxReceivesPerSecond"].as_u64(),
            content_type: content_type.unwrap_or(CONTENT_TYPE_DEFAULT).to_owned(),
        }
    }

    /// Returns the policy of a subscription with the protocol `lambda`. The topic's policy does not
    /// apply, and a function error is retried twice by default.
    pub fn for_function(of_subscription: &str) -> DeliveryPolicy {
        let retries = json!({"numRetries": 2, "minDelayTarget": 5, "maxDelayTarget": 10});
        let defaults = json!({"http": {"defaultHealthyRetryPolicy": retries}});
        DeliveryPolicy::effective(&defaults.to_string(), of_subscription)
    }

    /// Formats the policy as the subscription attribute `EffectiveDeliveryPolicy`.
    pub fn to_json(&self) -> String {
        let throttle = self.deliveries_per_second_max;
        let policy = json!({
            "healthyRetryPolicy": self.retries,
            "sicklyRetryPolicy": null,
            "throttlePolicy": throttle.map(|rate| json!({"maxReceivesPerSecond": rate})),
            "requestPolicy": {"headerContentType": self.content_type},
            "guaranteed": false,
        });
        policy.to_string()
    }
}

impl RetryPolicy {
    /// Reads a validated retry policy, using the defaults of SNS for missing members.
    pub fn from_json(policy: &Value) -> RetryPolicy {
        let number = |name: &str, default| policy[name].as_u64().unwrap_or(default);
        let function = policy["backoffFunction"].as_str().unwrap_or("linear");
        RetryPolicy {
            min_delay_target: number("minDelayTarget", 20),
            max_delay_target: number("maxDelayTarget", 20),
            num_retries: number("numRetries", 3),
            num_max_delay_retries: number("numMaxDelayRetries", 0),
            num_no_delay_retries: number("numNoDelayRetries", 0),
            num_min_delay_retries: number("numMinDelayRetries", 0),
            backoff_function: function.to_owned(),
        }
    }

    /// Returns the delay before the next attempt, or `None` if no retries remain. `attempts` is the
    /// number of attempts that have failed so far.
    pub fn delay_after(&self, attempts: u64) -> Option<Duration> {
        let retry = Some(attempts.saturating_sub(1)).filter(|it| *it < self.num_retries)?;
        let backoff_start = self.num_no_delay_retries + self.num_min_delay_retries;
        let backoff_end = self.num_retries.saturating_sub(self.num_max_delay_retries);
        let seconds = if retry < self.num_no_delay_retries {
            0
        } else if retry < backoff_start {
            self.min_delay_target
        } else if retry < backoff_end {
            self.backoff(retry - backoff_start, backoff_end - backoff_start - 1)
        } else {
            self.max_delay_target
        };
        Some(Duration::from_secs(seconds))
    }

    /// Returns the sum of all delays.
    pub fn total_delay(&self) -> Duration {
        (1..).map_while(|attempts| self.delay_after(attempts)).sum()
    }

    /// Returns the delay of one step in the backoff phase, whose steps are numbered from 0 to `last`.
    ///
    /// AWS does not publish its formulas. These curves are fitted to delays that were recorded from
    /// SNS, and match them to within a second.
    fn backoff(&self, step: u64, last: u64) -> u64 {
        if last == 0 {
            return self.min_delay_target;
        }
        let (step, last) = (step as f64, last as f64);
        let share = match self.backoff_function.as_str() {
            "arithmetic" => step * (step + 1.0) / (last * (last + 1.0)),
            "geometric" => (step / last).powf(2.14),
            "exponential" => (61_f64.powf(step / last) - 1.0) / 60.0,
            _ => step / last,
        };
        let range = self.max_delay_target.saturating_sub(self.min_delay_target);
        self.min_delay_target + (range as f64 * share) as u64
    }
}

fn parse(policy: &str) -> Value {
    serde_json::from_str(policy).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delays(policy: &RetryPolicy) -> Vec<u64> {
        let delays = (1..).map_while(|attempts| policy.delay_after(attempts));
        delays.map(|delay| delay.as_secs()).collect()
    }

    #[test]
    fn backoff_functions_match_the_delays_recorded_from_sns() {
        for (function, recorded) in [
            ("linear", [2, 10, 19, 28, 37, 46, 55, 63]),
            ("arithmetic", [2, 4, 8, 15, 24, 35, 48, 64]),
            ("geometric", [2, 3, 6, 12, 20, 32, 46, 64]),
            ("exponential", [2, 2, 4, 6, 11, 20, 35, 63]),
        ] {
            let computed = delays(&RetryPolicy::from_json(&json!({
                "numRetries": 8, "minDelayTarget": 2, "maxDelayTarget": 64,
                "backoffFunction": function,
            })));
            let close = computed.iter().zip(recorded);
            let close = close.filter(|(computed, recorded)| computed.abs_diff(*recorded) <= 1);
            assert_eq!(
                (close.count(), computed.len()),
                (8, 8),
                "{function}: {computed:?}"
            );
        }
    }

    #[test]
    fn the_four_phases_follow_each_other() {
        let policy = RetryPolicy::from_json(&json!({
            "numRetries": 8, "numNoDelayRetries": 2, "numMinDelayRetries": 1,
            "numMaxDelayRetries": 2, "minDelayTarget": 1, "maxDelayTarget": 5,
        }));
        assert_eq!(delays(&policy), [0, 0, 1, 1, 3, 5, 5, 5]);
        assert_eq!(policy.total_delay(), Duration::from_secs(20));
    }

    #[test]
    fn a_subscription_overrides_its_topic_unless_the_topic_forbids_it() {
        let own = r#"{"healthyRetryPolicy":{"numRetries":1}}"#;
        let topic = |forbids: bool| {
            let retries = json!({"numRetries": 2});
            json!({"http": {
                "defaultHealthyRetryPolicy": retries, "disableSubscriptionOverrides": forbids,
            }})
            .to_string()
        };
        let effective = |topic: &str, own| delays(&DeliveryPolicy::effective(topic, own).retries);
        assert_eq!(effective("", ""), [20, 20, 20]);
        assert_eq!(effective(&topic(false), own), [20]);
        assert_eq!(effective(&topic(true), own), [20, 20]);
        assert_eq!(delays(&DeliveryPolicy::for_function("").retries), [5, 10]);
    }
}
