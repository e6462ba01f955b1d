//! Matches a string against several wildcard patterns in a single pass, without backtracking.
//!
//! This is the shift-and algorithm. Each pattern has a start state and one state for every byte
//! other than `*`. Each state is represented by one bit, so a single operation advances 64 states.

use super::{Case, MANY, ONE, is_continuation};
use crate::Budget;

/// Patterns are matched in batches of roughly this many bytes, so that the transition table fits in
/// the CPU cache.
pub(super) const BATCH_BYTES: usize = 4_096;

const WORD_BITS: usize = u64::BITS as usize;
/// Building the transition table costs this many budget steps for every 64 states.
const BUILD_STEPS: usize = 512;
/// The base cost of matching one byte of input, in budget steps. Each byte also costs one step for
/// every 64 states in the automaton.
const BYTE_STEPS: usize = 2;

/// The bit masks for a group of 64 states.
#[derive(Clone, Copy, Default)]
struct Word {
    active: u64,
    accepting: u64,
    /// The states that match a `?` wildcard. They can be entered on the first byte of any
    /// character.
    any: u64,
    /// The states that are followed by a `*` wildcard. Once active, they stay active for the rest
    /// of the input.
    looping: u64,
}

/// Returns `true` if any of the patterns matches the entire text. The patterns must not contain
/// variables.
pub(super) fn any_matches(
    patterns: &[impl AsRef<[u8]>],
    text: &[u8],
    case: Case,
    budget: &Budget,
) -> bool {
    let bytes: usize = patterns.iter().map(|it| it.as_ref().len() + 1).sum();
    let width = bytes.div_ceil(WORD_BITS);
    let steps = (width + BYTE_STEPS).saturating_mul(text.len());
    if !budget.spend(steps.saturating_add(width * BUILD_STEPS)) {
        return false;
    }
    let (mut words, entered) = build(patterns, width, case);
    for &byte in text {
        // The `?` wildcard matches one character, which may span several bytes. Its state is
        // entered on the first byte and stays active for any UTF-8 continuation bytes.
        let continues = if is_continuation(byte) { u64::MAX } else { 0 };
        let mut carry = 0;
        for (word, entered) in words.iter_mut().zip(&entered[usize::from(byte) * width..]) {
            let advanced = (word.active << 1 | carry) & (entered | word.any & !continues);
            carry = word.active >> (WORD_BITS - 1);
            word.active = advanced | word.active & (word.looping | word.any & continues);
        }
    }
    words.iter().any(|word| word.active & word.accepting != 0)
}

/// Builds the automaton, and returns its state masks and its transition table.
///
/// The table has one row of `width` words for each of the 256 byte values. It has no transitions
/// into a start state, so a match cannot continue from one pattern into the next.
fn build(patterns: &[impl AsRef<[u8]>], width: usize, case: Case) -> (Vec<Word>, Vec<u64>) {
    let (mut words, mut entered) = (vec![Word::default(); width], vec![0; 256 * width]);
    let locate = |state: usize| (state / WORD_BITS, 1_u64 << (state % WORD_BITS));
    let mut state = 0;
    for pattern in patterns {
        let (mut word, mut bit) = locate(state);
        words[word].active |= bit;
        for &byte in pattern.as_ref() {
            state += usize::from(byte != MANY);
            (word, bit) = locate(state);
            let mut enter = |byte: u8| entered[usize::from(byte) * width + word] |= bit;
            match (byte, case) {
                (MANY, _) => words[word].looping |= bit,
                (ONE, _) => words[word].any |= bit,
                (_, Case::Sensitive) => enter(byte),
                (_, Case::Insensitive) => {
                    enter(byte.to_ascii_lowercase());
                    enter(byte.to_ascii_uppercase());
                }
            }
        }
        words[word].accepting |= bit;
        state += 1;
    }
    (words, entered)
}
