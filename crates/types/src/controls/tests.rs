#![allow(clippy::unwrap_used)]

use super::Control::{MaxInFlight, MaxMessages, MaxRate, Paused};
use super::*;

fn parse(control: Control, text: &str) -> Result<Controls, ControlError> {
    let mut controls = Controls::default();
    controls.set(control, text).map(|()| controls)
}

#[test]
fn values_have_a_normal_form_that_parses_to_the_same_controls() {
    let cases = [
        (Control::RetryDelay, "min=1s", "min=1s max=15m"),
        (Control::RetryDelay, "min=1h", "min=1h max=1h"),
        (
            Control::RetryDelay,
            " factor=3  max=600 min=0.5s",
            "min=500ms max=10m factor=3",
        ),
        (Paused, "True", "true"),
        (Paused, "2027-01-31T19:00:00+01:00", "2027-01-31T18:00:00Z"),
        (MaxRate, "14/s burst=3", "14/s"),
        (MaxRate, "5000/h burst=1", "5000/h"),
        (MaxRate, "100/m burst=7", "100/m burst=7"),
        (MaxInFlight, "120000", "120000"),
        (MaxMessages, "1", "1"),
    ];
    for (control, text, normal) in cases {
        let controls = parse(control, text).unwrap();
        assert_eq!(controls.text(control).as_deref(), Some(normal));
        assert_eq!(parse(control, normal), Ok(controls));
    }
    for control in Control::ALL {
        assert_eq!(parse(control, "off"), Ok(Controls::default()));
    }
    assert_eq!(parse(Paused, "false"), Ok(Controls::default()));
}

#[test]
fn malformed_values_are_rejected() {
    let delays = "|1s|max=1m|min=|min=0|min=13h|min=2s max=1s|min=1s min=2s|min=1s factor=1.5";
    let cases = [
        (Control::RetryDelay, delays),
        (Paused, "|yes|10m|2027-01-31|2027-01-31T18:00:00"),
        (MaxRate, "|14|0/s|1.5/s|1/d|1/s burst=0|1/s 2|1/s burst=1 x"),
        (MaxInFlight, "|0|-1|120001|ten"),
        (MaxMessages, "|0|4294967296"),
    ];
    for (control, texts) in cases {
        for text in texts.split('|') {
            assert!(parse(control, text).is_err(), "{control:?} {text:?}");
        }
    }
}

#[test]
fn the_retry_delay_grows_to_its_maximum() {
    let controls = parse(Control::RetryDelay, "min=1s max=10s factor=3").unwrap();
    let delays = [1, 2, 3, 4, u64::MAX].map(|it| controls.retry_delay.unwrap().after_ms(it));
    assert_eq!(delays, [1_000, 3_000, 9_000, 10_000, 10_000]);
}

#[test]
fn a_tag_is_inactive_if_it_does_not_describe_the_controls() {
    let paused = parse(Paused, "true").unwrap();
    assert!(!paused.is_inactive_tag("squorum:control:paused", "true"));
    assert!(!paused.is_inactive_tag("squorum:control:max-rate", "off"));
    assert!(!paused.is_inactive_tag("squorum:processing-seconds", "x"));
    assert!(paused.is_inactive_tag("squorum:control:max-rate", "1/s"));
    assert!(paused.is_inactive_tag("squorum:control:colour", "off"));
}
