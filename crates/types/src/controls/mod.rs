//! Delivery controls, which are the queue tags whose keys start with [`PREFIX`]. See ADR 35.

mod rate;
mod retry_delay;
#[cfg(test)]
mod tests;

pub use self::rate::Rate;
pub use self::retry_delay::RetryDelay;
use crate::calendar::parse_time;
use crate::limits::IN_FLIGHT_MAX;
use crate::{QueueTags, Timestamp};

pub const PREFIX: &str = "squorum:control:";
/// The value that disables any control.
pub const OFF: &str = "off";
/// The end of a pause that lasts until the queue is resumed.
pub const UNTIL_RESUMED: Timestamp = Timestamp(u64::MAX);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Control {
    RetryDelay,
    Paused,
    MaxRate,
    MaxInFlight,
    MaxMessages,
}

impl Control {
    pub const ALL: [Control; 5] = [
        Control::RetryDelay,
        Control::Paused,
        Control::MaxRate,
        Control::MaxInFlight,
        Control::MaxMessages,
    ];

    pub const fn name(self) -> &'static str {
        match self {
            Control::RetryDelay => "retry-delay",
            Control::Paused => "paused",
            Control::MaxRate => "max-rate",
            Control::MaxInFlight => "max-in-flight",
            Control::MaxMessages => "max-messages",
        }
    }

    /// Returns the key of the control's tag.
    pub fn key(self) -> String {
        [PREFIX, self.name()].concat()
    }

    pub fn from_key(key: &str) -> Option<Control> {
        let name = key.strip_prefix(PREFIX)?;
        Control::ALL.into_iter().find(|it| it.name() == name)
    }
}

/// An invalid key or value. The text continues a sentence that starts with the name of the control.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ControlError(pub &'static str);

const UNKNOWN: ControlError = ControlError(
    "is not a control; the controls are retry-delay, paused, max-rate, max-in-flight and \
     max-messages",
);

/// The controls of a queue. `None` means that a control is off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Controls {
    pub retry_delay: Option<RetryDelay>,
    /// The wall-clock time at which the pause ends, which may have passed.
    pub paused_until: Option<Timestamp>,
    pub limits: QueueLimits,
}

/// The controls that hold for all partitions of a queue together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueueLimits {
    pub rate: Option<Rate>,
    pub in_flight_max: Option<u32>,
    pub messages_max: Option<u32>,
}

impl QueueLimits {
    pub fn is_any(&self) -> bool {
        self.limits_deliveries() || self.messages_max.is_some()
    }

    pub fn limits_deliveries(&self) -> bool {
        self.rate.is_some() || self.in_flight_max.is_some()
    }
}

impl Controls {
    /// Parses the tags that have the prefix. Returns the key of the first invalid one.
    pub fn from_tags(tags: &QueueTags) -> Result<Controls, (&str, ControlError)> {
        let mut controls = Controls::default();
        for (key, value) in tags.iter().filter(|(key, _)| key.starts_with(PREFIX)) {
            controls
                .set_tag(key, value)
                .map_err(|error| (key.as_str(), error))?;
        }
        Ok(controls)
    }

    pub fn set_tag(&mut self, key: &str, text: &str) -> Result<(), ControlError> {
        self.set(Control::from_key(key).ok_or(UNKNOWN)?, text)
    }

    /// Sets a control from the value of its tag.
    pub fn set(&mut self, control: Control, text: &str) -> Result<(), ControlError> {
        let text = Some(text.trim()).filter(|text| !text.eq_ignore_ascii_case(OFF));
        let count = |max: u64, error| {
            let parsed = text.map(|text| parse_count(text, max).ok_or(ControlError(error)));
            parsed.transpose()
        };
        match control {
            Control::RetryDelay => self.retry_delay = text.map(RetryDelay::parse).transpose()?,
            Control::Paused => self.paused_until = text.map_or(Ok(None), parse_pause)?,
            Control::MaxRate => self.limits.rate = text.map(Rate::parse).transpose()?,
            Control::MaxInFlight => {
                let error = "must be a number from 1 to 120000, or off";
                self.limits.in_flight_max = count(IN_FLIGHT_MAX, error)?;
            }
            Control::MaxMessages => {
                let error = "must be a number from 1 to 4294967295, or off";
                self.limits.messages_max = count(u32::MAX.into(), error)?;
            }
        }
        Ok(())
    }

    /// Gives a control the value that it has in `other`.
    pub fn copy_from(&mut self, other: &Controls, control: Control) {
        match control {
            Control::RetryDelay => self.retry_delay = other.retry_delay,
            Control::Paused => self.paused_until = other.paused_until,
            Control::MaxRate => self.limits.rate = other.limits.rate,
            Control::MaxInFlight => self.limits.in_flight_max = other.limits.in_flight_max,
            Control::MaxMessages => self.limits.messages_max = other.limits.messages_max,
        }
    }

    /// Returns the value of a control in normal form, or `None` if the control is off.
    pub fn text(&self, control: Control) -> Option<String> {
        match control {
            Control::RetryDelay => self.retry_delay.map(|it| it.to_string()),
            Control::Paused => self.paused_until.map(|until| match until.to_utc() {
                Some(_) => until.iso_8601(),
                None => "true".to_owned(),
            }),
            Control::MaxRate => self.limits.rate.map(|it| it.to_string()),
            Control::MaxInFlight => self.limits.in_flight_max.map(|it| it.to_string()),
            Control::MaxMessages => self.limits.messages_max.map(|it| it.to_string()),
        }
    }

    pub fn is_paused_at(&self, wall: Timestamp) -> bool {
        self.paused_until.is_some_and(|until| wall < until)
    }

    /// Returns `true` if a tag has the prefix but does not describe these controls. Such a tag was
    /// stored before the cluster supported controls.
    pub fn is_inactive_tag(&self, key: &str, text: &str) -> bool {
        let mut described = *self;
        key.starts_with(PREFIX) && (described.set_tag(key, text).is_err() || described != *self)
    }
}

fn parse_count(text: &str, max: u64) -> Option<u32> {
    let is_valid = |count: &u32| (1..=max).contains(&u64::from(*count));
    text.parse().ok().filter(is_valid)
}

fn parse_pause(text: &str) -> Result<Option<Timestamp>, ControlError> {
    if let Ok(is_paused) = text.to_ascii_lowercase().parse::<bool>() {
        return Ok(is_paused.then_some(UNTIL_RESUMED));
    }
    let end = parse_time(text).ok_or(ControlError(
        "must be true, false, or an end time such as 2027-01-31T18:00:00Z",
    ))?;
    let end_ms = u64::try_from(end.as_millis()).ok();
    Ok(end_ms.filter(|ms| *ms > 0).map(Timestamp))
}
