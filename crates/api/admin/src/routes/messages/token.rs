//! The opaque pagination token for peeking at messages. It encodes only a position in a queue, and
//! grants no access.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use squorum_types::QueueId;
use squorum_types::service::{MessageState, PeekPlace, PeekPosition};

const VERSION: u8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Token {
    pub(super) queue: QueueId,
    /// The requested state, or `None` for any state.
    pub(super) state: Option<MessageState>,
    pub(super) position: PeekPosition,
}

impl Token {
    pub(super) fn encode(self) -> String {
        let mut bytes = vec![VERSION, state_number(self.state)];
        bytes.extend(self.queue.0.to_be_bytes());
        bytes.extend(self.position.partition.to_be_bytes());
        if let Some(place) = self.position.place {
            bytes.extend(place.generation.to_be_bytes());
            bytes.push(place.priority);
            bytes.extend(place.lane.to_be_bytes());
            bytes.extend(place.seq.to_be_bytes());
        }
        BASE64.encode(bytes)
    }

    /// Decodes a token, or returns `None` if the text is malformed.
    pub(super) fn decode(text: &str) -> Option<Token> {
        let bytes = BASE64.decode(text).ok()?;
        let mut rest = Reader(&bytes);
        if rest.take::<1>()? != [VERSION] {
            return None;
        }
        let [state] = rest.take()?;
        let state = STATES
            .into_iter()
            .find(|known| state_number(*known) == state)?;
        let queue = QueueId(u64::from_be_bytes(rest.take()?));
        let partition = u16::from_be_bytes(rest.take()?);
        let place = if rest.0.is_empty() {
            None
        } else {
            Some(PeekPlace {
                generation: u32::from_be_bytes(rest.take()?),
                priority: u8::from_be_bytes(rest.take()?),
                lane: u32::from_be_bytes(rest.take()?),
                seq: u64::from_be_bytes(rest.take()?),
            })
        };
        rest.0.is_empty().then_some(Token {
            queue,
            state,
            position: PeekPosition { partition, place },
        })
    }
}

const STATES: [Option<MessageState>; 4] = [
    None,
    Some(MessageState::Visible),
    Some(MessageState::InFlight),
    Some(MessageState::Delayed),
];

fn state_number(state: Option<MessageState>) -> u8 {
    match state {
        None => 0,
        Some(MessageState::Visible) => 1,
        Some(MessageState::InFlight) => 2,
        Some(MessageState::Delayed) => 3,
    }
}

pub(super) struct Reader<'a>(pub(super) &'a [u8]);

impl Reader<'_> {
    pub(super) fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (taken, rest) = self.0.split_first_chunk::<N>()?;
        self.0 = rest;
        Some(*taken)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_round_trip_and_malformed_tokens_are_rejected() {
        let place = PeekPlace {
            generation: 2,
            priority: 3,
            lane: u32::MAX,
            seq: 1 << 40,
        };
        for (place, state) in [
            (None, Some(MessageState::Visible)),
            (Some(place), Some(MessageState::InFlight)),
            (Some(place), Some(MessageState::Delayed)),
            (Some(place), None),
        ] {
            let token = Token {
                queue: QueueId(300),
                state,
                position: PeekPosition {
                    partition: 7,
                    place,
                },
            };
            let text = token.encode();
            assert_eq!(Token::decode(&text), Some(token));
            // Truncating a token should make it invalid. Skip the length 16, because the first 16
            // characters happen to form a valid token that points to the start of the partition.
            for cut in (1..text.len()).filter(|cut| *cut != 16) {
                assert_eq!(Token::decode(&text[..cut]), None, "{cut}");
            }
            assert_eq!(Token::decode(&(text + "AA")), None);
        }
        for invalid in ["", "x", "AgEAAAAAAAAAAQAA", "AQQAAAAAAAAAAQAA", "%%%%"] {
            assert_eq!(Token::decode(invalid), None, "{invalid}");
        }
    }
}
