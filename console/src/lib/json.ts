// Formats JSON as text. Numbers are never converted, because `JSON.parse` rounds large integers.
export interface Token {
  kind: "key" | "string" | "number" | "literal" | "plain";
  text: string;
}

/** Indentation grows with the square of the depth, so deeper documents are not formatted. */
const DEPTH_MAX = 40;

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Splits valid JSON into its lexemes, without whitespace. */
function lexemes(text: string): string[] {
  const found: string[] = [];
  const start = /[^\s"{}[\],:]+|\S/g;
  for (let match = start.exec(text); match; match = start.exec(text)) {
    if (match[0] === '"') {
      let end = start.lastIndex;
      while (text[end] !== '"') end += text[end] === "\\" ? 2 : 1;
      start.lastIndex = end + 1;
    }
    found.push(text.slice(match.index, start.lastIndex));
  }
  return found;
}

function kindOf(lexeme: string, next: string | undefined): Token["kind"] {
  if (lexeme.startsWith('"')) return next === ":" ? "key" : "string";
  return /^[tfn]/.test(lexeme) ? "literal" : "number";
}

/** Returns the tokens of the indented document, or null if the text is not a JSON object or array. */
export function jsonTokens(text: string): Token[] | null {
  if (!/^\s*[{[]/.test(text) || !isJson(text)) return null;
  const all = lexemes(text);
  const tokens: Token[] = [];
  const opens = (lexeme?: string) => lexeme === "{" || lexeme === "[";
  const closes = (lexeme?: string) => lexeme === "}" || lexeme === "]";
  let depth = 0;
  const newline = () => `\n${"  ".repeat(depth)}`;
  for (const [index, lexeme] of all.entries()) {
    let plain: string | undefined;
    if (opens(lexeme)) {
      if (++depth > DEPTH_MAX) return null;
      plain = closes(all[index + 1]) ? lexeme : lexeme + newline();
    } else if (closes(lexeme)) {
      depth--;
      plain = opens(all[index - 1]) ? lexeme : newline() + lexeme;
    } else if (lexeme === ",") plain = `,${newline()}`;
    else if (lexeme === ":") plain = ": ";
    tokens.push(
      plain ? { kind: "plain", text: plain } : { kind: kindOf(lexeme, all[index + 1]), text: lexeme },
    );
  }
  return tokens;
}

/** Returns indented JSON. Any other text is returned unchanged. */
export function formatJson(text: string): string {
  return (
    jsonTokens(text)
      ?.map((token) => token.text)
      .join("") ?? text
  );
}
