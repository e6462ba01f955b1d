//! Tracks the status of each message in a sliding window, using four bits per message. The window
//! starts at the oldest message that is still outstanding, and advances by one word (64 messages)
//! at a time.
//!
//! Invariants:
//! 1. A message leaves the window in one of two ways. Either it has been acknowledged, received and
//!    deleted, or it is counted as lost.
//! 2. The window spans at most `WORDS_MAX` words (32 MiB), regardless of the length of the run.
//! 3. If a message was sent more than once, its word stays in the window. This lets us recognize a
//!    second copy of the message as legitimate.

use std::collections::VecDeque;

const WORD_BITS: u64 = u64::BITS as u64;
const WORDS_MAX: usize = 1 << 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mark {
    /// The send succeeded.
    Acknowledged,
    /// The outcome of the first send was unknown, so we sent the message again. The queue may
    /// legitimately hold two copies of it.
    Resent,
    Received,
    /// The delete succeeded.
    Deleted,
}

#[derive(Clone, Copy, Debug, Default)]
struct Word {
    bits: [u64; 4],
}

impl Word {
    fn lost(&self) -> u64 {
        let [acknowledged, _, received, _] = self.bits;
        u64::from((acknowledged & !received).count_ones())
    }

    fn is_settled(&self, tracks_sends: bool) -> bool {
        let [acknowledged, resent, received, deleted] = self.bits;
        (acknowledged == u64::MAX || !tracks_sends) && resent == 0 && received & deleted == u64::MAX
    }
}

#[derive(Debug)]
pub(crate) struct MessageWindow {
    words: VecDeque<Word>,
    first_word: u64,
    words_max: usize,
    /// Whether sends are recorded. This is `false` if another process sent the messages.
    tracks_sends: bool,
    lost_below: u64,
}

impl MessageWindow {
    pub(crate) fn new(tracks_sends: bool) -> MessageWindow {
        MessageWindow {
            words: VecDeque::new(),
            first_word: 0,
            words_max: WORDS_MAX,
            tracks_sends,
            lost_below: 0,
        }
    }

    /// Sets a status bit for a message and returns `true` if the bit was not already set. Always
    /// returns `false` if the window has already moved past the message.
    pub(crate) fn mark(&mut self, number: u64, mark: Mark) -> bool {
        let (word, bit) = (number / WORD_BITS, 1 << (number % WORD_BITS));
        if word < self.first_word {
            return false;
        }
        self.slide_to(word);
        let index = (word - self.first_word) as usize;
        if self.words.len() <= index {
            self.words.resize(index + 1, Word::default());
        }
        let bits = &mut self.words[index].bits[mark as usize];
        let is_new = *bits & bit == 0;
        *bits |= bit;
        self.settle();
        is_new
    }

    pub(crate) fn has(&self, number: u64, mark: Mark) -> bool {
        let Some(index) = (number / WORD_BITS).checked_sub(self.first_word) else {
            return mark != Mark::Resent;
        };
        let word = usize::try_from(index)
            .ok()
            .and_then(|index| self.words.get(index));
        word.is_some_and(|word| word.bits[mark as usize] & 1 << (number % WORD_BITS) != 0)
    }

    /// Returns the number of messages that were acknowledged but never received.
    pub(crate) fn lost(&self) -> u64 {
        self.lost_below + self.words.iter().map(Word::lost).sum::<u64>()
    }

    fn slide_to(&mut self, word: u64) {
        let first_word = (word + 1).saturating_sub(self.words_max as u64);
        if first_word > self.first_word {
            let words = (first_word - self.first_word).min(self.words.len() as u64) as usize;
            self.lost_below += self
                .words
                .drain(..words)
                .map(|word| word.lost())
                .sum::<u64>();
            self.first_word = first_word;
        }
    }

    fn settle(&mut self) {
        while let Some(word) = self.words.front()
            && word.is_settled(self.tracks_sends)
        {
            self.words.pop_front();
            self.first_word += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [Mark; 3] = [Mark::Acknowledged, Mark::Received, Mark::Deleted];

    #[test]
    fn settled_messages_leave_the_window_and_are_remembered() {
        let mut window = MessageWindow::new(true);
        for number in 0..1_000 {
            assert!(ALL.iter().all(|mark| window.mark(number, *mark)));
        }
        assert!(window.words.len() <= 1);
        assert!(window.has(3, Mark::Received) && !window.mark(3, Mark::Received));
        assert_eq!(window.lost(), 0);
    }

    #[test]
    fn a_lost_message_is_counted_after_the_window_slides_past_it() {
        let mut window = MessageWindow::new(true);
        window.words_max = 4;
        for number in 0..10_000 {
            window.mark(number, Mark::Acknowledged);
            if number != 70 {
                window.mark(number, Mark::Received);
                window.mark(number, Mark::Deleted);
            }
        }
        assert_eq!(window.lost(), 1);
        assert!(window.words.len() <= 4);
        assert!(!window.has(70, Mark::Resent));
    }

    #[test]
    fn a_resent_message_stays_in_the_window() {
        let mut window = MessageWindow::new(true);
        window.mark(5, Mark::Resent);
        for number in 0..640 {
            ALL.iter()
                .for_each(|mark| assert!(window.mark(number, *mark)));
        }
        assert!(window.has(5, Mark::Resent) && !window.has(6, Mark::Resent));
    }

    #[test]
    fn a_huge_message_number_keeps_the_window_bounded() {
        let mut window = MessageWindow::new(true);
        window.mark(0, Mark::Acknowledged);
        assert!(window.mark(u64::MAX, Mark::Received));
        assert!(window.words.len() <= WORDS_MAX);
        assert_eq!(window.lost(), 1);
    }
}
