// Makes characters visible that would otherwise hide or reorder the text around them.

/** Control and format characters, except for tabs, line feeds and the joiners that scripts and emoji need. */
const HIDDEN = /((?:(?![\t\n\u200c\u200d])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]){1,256})/u;
const NAMES: Record<string, string> = { "\r": "\\r", "\n": "\\n", "\t": "\\t" };

export interface Segment {
  text: string;
  isEscape: boolean;
}

/** Returns a JSON escape for each UTF-16 code unit. */
export function unicodeEscape(text: string): string {
  return text.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Splits text into ordinary runs and escapes. On a single line, tabs and line feeds are escaped too. */
export function segments(text: string, isMultiline = false): Segment[] {
  const escaped = (run: string) => ({
    text: [...run].map((c) => NAMES[c] ?? unicodeEscape(c)).join(""),
    isEscape: true,
  });
  const split = (whole: string, pattern: RegExp, ordinary: (run: string) => Segment[]) =>
    whole.split(pattern).flatMap((run, index) => (index % 2 ? [escaped(run)] : run ? ordinary(run) : []));
  const plain = (run: string) => [{ text: run, isEscape: false }];
  return split(text, HIDDEN, (run) => (isMultiline ? plain(run) : split(run, /([\t\n]+)/, plain)));
}

/** Returns the text with escapes, for places that cannot contain elements. */
export function visible(text: string, isMultiline = false): string {
  return segments(text, isMultiline)
    .map((segment) => segment.text)
    .join("");
}

/**
 * Returns the body to send after it was shown in a textarea, which turns every line ending into a line
 * feed. An unchanged body is returned exactly, and an edited body keeps consistent CRLF line endings.
 */
export function restoreLineEndings(original: string, edited: string): string {
  if (edited === original || edited === original.replace(/\r\n?/g, "\n")) return original;
  const usesCrlf = original.includes("\r\n") && !/\r(?!\n)|(?<!\r)\n/.test(original);
  return usesCrlf ? edited.replace(/\r?\n/g, "\r\n") : edited;
}
