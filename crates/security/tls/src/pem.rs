//! Finds the blocks in a PEM file, even if an editor or a secret manager has reformatted it.

use rustls::pki_types::pem::{Error, PemObject};

const BEGIN: &str = "-----BEGIN ";
const DASHES: &str = "-----";

/// The text between `-----BEGIN label-----` and `-----END label-----`.
#[derive(Clone, Copy)]
pub(crate) struct Block<'a> {
    pub(crate) label: &'a str,
    pub(crate) body: &'a str,
}

impl Block<'_> {
    /// Decodes the body, treating it as a PEM block with the given label.
    pub(crate) fn decode<T: PemObject>(&self, label: &str) -> Result<T, Error> {
        // Remove escaped line breaks, which appear if the PEM was stored in a JSON or environment
        // file.
        let body = self.body.replace("\\r", "").replace("\\n", "");
        let body: String = body.split_whitespace().collect();
        let block = format!("{BEGIN}{label}{DASHES}\n{body}\n-----END {label}{DASHES}\n");
        T::from_pem_slice(block.as_bytes())
    }
}

/// Returns the PEM blocks in order. Blocks may be indented, quoted or joined on one line.
///
/// A block is skipped if other text, such as a comment marker, precedes its `BEGIN` line.
pub(crate) fn blocks(text: &str) -> Result<Vec<Block<'_>>, String> {
    let mut blocks = Vec::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(BEGIN) {
        if !is_line_start(before) {
            rest = after.split_once('\n').map_or("", |(_, next)| next);
            continue;
        }
        let header = after.split_once(DASHES);
        let (label, after) = header
            .filter(|(label, _)| is_label(label))
            .ok_or("a BEGIN line is malformed")?;
        let (body, after) = after
            .split_once(&format!("-----END {label}{DASHES}"))
            .ok_or_else(|| format!("the END {label} line is missing; is the file truncated?"))?;
        blocks.push(Block { label, body });
        rest = after;
    }
    Ok(blocks)
}

fn is_line_start(before: &str) -> bool {
    let line = before.rsplit('\n').next().unwrap_or_default();
    let line = line.replace("\\r", "").replace("\\n", "");
    line.chars()
        .all(|character| character.is_whitespace() || matches!(character, '"' | '\''))
}

fn is_label(label: &str) -> bool {
    label.len() <= 64 && label.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use rustls::pki_types::CertificateDer;

    use super::*;

    const BLOCK: &str = "-----BEGIN CERTIFICATE-----\nAAEC\nAwQF\n-----END CERTIFICATE-----\n";

    fn decoded(text: &str) -> Vec<Vec<u8>> {
        let decode = |block: &Block<'_>| {
            let der: CertificateDer<'_> = block.decode(block.label).unwrap();
            der.to_vec()
        };
        blocks(text).unwrap().iter().map(decode).collect()
    }

    #[test]
    fn reformatted_blocks_are_decoded() {
        let two = BLOCK.repeat(2);
        for text in [
            format!("subject=CN = a\n{two}"),
            BLOCK.trim_end().repeat(2),
            two.replace('\n', " "),
            two.replace('\n', " \t\n    "),
            format!("\"{}\"", two.replace('\n', "\\r\\n")),
        ] {
            assert_eq!(decoded(&text), [[0, 1, 2, 3, 4, 5]; 2], "{text}");
        }
    }

    #[test]
    fn a_block_in_a_comment_is_skipped() {
        let lines: String = BLOCK.lines().map(|line| format!("# {line}\n")).collect();
        let joined = format!("# {}\n", BLOCK.repeat(2).replace('\n', "\\n"));
        for comment in [lines, joined] {
            assert_eq!(decoded(&format!("{comment}{BLOCK}")).len(), 1);
        }
    }

    #[test]
    fn a_truncated_block_is_an_error() {
        let error = blocks(&BLOCK[..35]).err().unwrap();
        assert!(error.contains("END CERTIFICATE line is missing"), "{error}");
    }
}
