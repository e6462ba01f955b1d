import { useMemo, useState } from "preact/hooks";
import { count } from "../lib/format";
import { jsonTokens } from "../lib/json";
import { Button } from "./Button";
import { Text } from "./Text";

const CHARACTERS_SHOWN = 50_000;
const HIGHLIGHTED_TOKENS_MAX = 5000;

/** Shows a document from a user. JSON is indented and highlighted unless `isRaw` is set. */
export function Code({ text, label, isRaw }: { text: string; label: string; isRaw?: boolean }) {
  const [isWhole, setWhole] = useState(false);
  const { content, length } = useMemo(() => {
    const tokens = isRaw ? null : jsonTokens(text);
    const whole = tokens?.map((token) => token.text).join("") ?? text;
    const isCut = !isWhole && whole.length > CHARACTERS_SHOWN;
    const content =
      tokens && tokens.length <= HIGHLIGHTED_TOKENS_MAX && !isCut ? (
        tokens.map(({ kind, text }) =>
          kind === "plain" ? (
            text
          ) : (
            <span class={`json-${kind}`}>
              <Text value={text} isMultiline />
            </span>
          ),
        )
      ) : (
        <Text value={isCut ? whole.slice(0, CHARACTERS_SHOWN) : whole} isMultiline />
      );
    return { content, length: whole.length };
  }, [text, isRaw, isWhole]);
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll the block */}
      <figure class="code" aria-label={label} tabIndex={0}>
        <pre>{content}</pre>
      </figure>
      {!isWhole && length > CHARACTERS_SHOWN && (
        <Button onClick={() => setWhole(true)}>Show all {count(length)} characters</Button>
      )}
    </>
  );
}
