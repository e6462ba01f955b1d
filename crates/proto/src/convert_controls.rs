//! Conversions for delivery controls and the causes of dead letters.

use squorum_types::Timestamp;
use squorum_types::cause::CauseKind;
use squorum_types::controls::{Controls, QueueLimits, Rate, RetryDelay};

use crate::{MalformedError, queue};

/// Encodes the controls of a queue, or returns `None` if all of them are off.
pub fn encode_controls(controls: &Controls, epoch: u64) -> Option<queue::Controls> {
    (*controls != Controls::default()).then(|| queue::Controls {
        epoch,
        ..controls.into()
    })
}

pub fn decode_controls(controls: Option<&queue::Controls>) -> Result<Controls, MalformedError> {
    controls.map_or(Ok(Controls::default()), TryInto::try_into)
}

impl From<&Controls> for queue::Controls {
    fn from(controls: &Controls) -> Self {
        queue::Controls {
            retry_delay: controls.retry_delay.map(|it| queue::RetryDelay {
                min_ms: it.min_ms(),
                max_ms: it.max_ms(),
                factor: it.factor(),
            }),
            paused_until_ms: controls.paused_until.map_or(0, |until| until.0),
            rate: controls.limits.rate.map(|it| queue::Rate {
                count: it.count(),
                period_seconds: it.period_seconds(),
                burst: it.burst(),
            }),
            in_flight_max: controls.limits.in_flight_max.unwrap_or(0),
            messages_max: controls.limits.messages_max.unwrap_or(0),
            epoch: 0,
        }
    }
}

impl TryFrom<&queue::Controls> for Controls {
    type Error = MalformedError;

    fn try_from(controls: &queue::Controls) -> Result<Self, MalformedError> {
        let retry_delay = controls.retry_delay.map(|it| {
            RetryDelay::new(it.min_ms, it.max_ms, it.factor)
                .map_err(|_| MalformedError("retry delay"))
        });
        let rate = controls.rate.map(|it| {
            Rate::new(it.count, it.period_seconds, it.burst).ok_or(MalformedError("rate"))
        });
        Ok(Controls {
            retry_delay: retry_delay.transpose()?,
            paused_until: Some(Timestamp(controls.paused_until_ms)).filter(|it| it.0 > 0),
            limits: QueueLimits {
                rate: rate.transpose()?,
                in_flight_max: Some(controls.in_flight_max).filter(|it| *it > 0),
                messages_max: Some(controls.messages_max).filter(|it| *it > 0),
            },
        })
    }
}

impl From<CauseKind> for queue::CauseKind {
    fn from(kind: CauseKind) -> Self {
        match kind {
            CauseKind::TimedOut => queue::CauseKind::TimedOut,
            CauseKind::Returned => queue::CauseKind::Returned,
            CauseKind::Error => queue::CauseKind::Error,
            CauseKind::Rejected => queue::CauseKind::Rejected,
        }
    }
}

impl From<queue::CauseKind> for CauseKind {
    fn from(kind: queue::CauseKind) -> Self {
        match kind {
            queue::CauseKind::TimedOut => CauseKind::TimedOut,
            queue::CauseKind::Returned => CauseKind::Returned,
            queue::CauseKind::Error => CauseKind::Error,
            queue::CauseKind::Rejected => CauseKind::Rejected,
        }
    }
}
