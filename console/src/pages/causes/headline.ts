const isIndented = (line: string) => /^\s/.test(line);

/** Returns the part of an error that tells it from others, which in a stack trace is the exception. */
export function headline(text: string): string {
  const lines = text.split(/\r?\n/).filter((line) => line.trim());
  // Python prints the exception after the frames, and Node.js after the marked source line.
  const start = lines.findLastIndex((line) => /^ {2}File "|^\s*\^/.test(line)) + 1;
  const rest = lines.slice(start);
  const frame = rest.findIndex((line) => /^\s+at /.test(line));
  if (start === 0 && frame < 0) return lines.map((line) => line.trim()).join(" ");
  const exception = rest.slice(0, frame < 0 ? undefined : frame).filter((line) => !isIndented(line));
  // Java's outer exception is often the same for all failures.
  const root = rest.slice(frame).findLast((line) => frame >= 0 && line.startsWith("Caused by: "));
  return root?.replace("Caused by: ", "") ?? (exception.join(" ") || (lines.at(-1) ?? "").trim());
}
