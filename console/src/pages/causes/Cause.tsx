import type { CauseKind, Message } from "../../api/types";
import { Badge, type Tone } from "../../ui/parts";
import { Text } from "../../ui/Text";

const KINDS: Record<CauseKind, { tone?: Tone; meaning: string }> = {
  error: { tone: "critical", meaning: "The consumer reported an error without a text." },
  rejected: { tone: "critical", meaning: "The subscriber refused the notification." },
  "timed-out": {
    tone: "warning",
    meaning: "The consumer did not delete the message before its visibility timeout expired.",
  },
  returned: { tone: "warning", meaning: "The consumer returned the message without reporting an error." },
  unknown: {
    meaning: "No cause was recorded. The message was sent here directly, or it arrived before an upgrade.",
  },
};

/** Shows why a delivery failed. The text comes from a consumer or an endpoint, so it is untrusted. */
export function Cause({ kind, text }: { kind: CauseKind; text: string }) {
  // Later versions may add kinds.
  const { tone, meaning } = KINDS[kind] ?? { meaning: "" };
  return (
    <div class="cause">
      <Badge tone={tone}>{kind.replace("-", " ")}</Badge>{" "}
      {text ? (
        <span class="mono">
          <Text value={text.trimEnd()} isMultiline />
        </span>
      ) : (
        meaning
      )}
    </div>
  );
}

/** Shows the cause of a listed message, or the pattern of its group. */
export function CauseOf({ message, isGroup }: { message: Message; isGroup?: boolean }) {
  const text = (isGroup && message.Cause?.Pattern) || message.Cause?.Text;
  return <Cause kind={message.Cause?.Kind ?? "unknown"} text={text ?? ""} />;
}
