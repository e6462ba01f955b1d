import { useMemo, useState } from "preact/hooks";
import type { Message } from "../../api/types";
import { unwrapEnvelope } from "../../lib/envelope";
import { Icon } from "../../ui/Icon";
import { Badge, Count } from "../../ui/parts";
import { Moment, Text } from "../../ui/Text";
import { headline } from "../causes/headline";
import { MessageDetails } from "./MessageDetails";

const PREVIEW_CHARACTERS = 200;
const STATE_TONES = { visible: undefined, "in-flight": "info", delayed: "warning" } as const;

interface RowProps {
  message: Message;
  hasGroups: boolean;
  isAlone: boolean;
  isSelected: boolean;
  onToggle: () => void;
}

function Row({ message, hasGroups, isAlone, isSelected, onToggle }: RowProps) {
  const [choice, setOpen] = useState<boolean>();
  const isOpen = choice ?? isAlone;
  const { MessageId: id, Body: body, Attributes: attributes } = message;
  const state = message.State ?? "visible";
  const envelope = useMemo(() => unwrapEnvelope(body ?? ""), [body]);
  const preview = (envelope?.message ?? body ?? "(binary)")
    .slice(0, PREVIEW_CHARACTERS)
    .replace(/\n\s*/g, " ");
  return (
    <>
      <tr class={isSelected ? "selected" : isOpen ? "open" : undefined}>
        <td class="select">
          <input
            type="checkbox"
            aria-label={`Select message ${id}`}
            checked={isSelected}
            onChange={onToggle}
          />
        </td>
        <td>
          <button type="button" class="preview" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            <Icon name="right" />
            <span class="muted mono wide">{id.slice(0, 8)}</span>
            {envelope && <Badge>SNS</Badge>}
            <span class="mono clipped">
              <Text value={preview} />
            </span>
          </button>
          {message.Cause?.Text && (
            <small class="below clipped failure">
              <Text value={headline(message.Cause.Text)} />
            </small>
          )}
        </td>
        {hasGroups && (
          <td class="wide clipped">
            <Text value={attributes.MessageGroupId ?? ""} />
          </td>
        )}
        <td>
          <Badge tone={STATE_TONES[state]}>{state.replace("-", " ")}</Badge>
        </td>
        <td class="number wide">
          <Count value={Number(attributes.ApproximateReceiveCount ?? 0)} />
        </td>
        <td class="number wide muted">
          <Moment ms={Number(attributes.SentTimestamp)} />
        </td>
      </tr>
      {isOpen && (
        <tr class="expansion">
          <td colSpan={matchMedia("(max-width: 760px)").matches ? 3 : hasGroups ? 6 : 5}>
            <MessageDetails message={message} />
          </td>
        </tr>
      )}
    </>
  );
}

interface Props {
  messages: Message[];
  isComplete: boolean;
  selected: ReadonlySet<Message>;
  onSelect: (selected: Set<Message>) => void;
}

export function MessageTable({ messages, isComplete, selected, onSelect }: Props) {
  const hasGroups = messages.some((message) => message.Attributes.MessageGroupId);
  const isAll = selected.size === messages.length;
  const toggle = (message: Message) => {
    const next = new Set(selected);
    if (!next.delete(message)) next.add(message);
    onSelect(next);
  };
  return (
    <table class="messages" aria-label="Messages">
      <thead>
        <tr>
          <td class="select">
            <input
              type="checkbox"
              aria-label="Select all listed messages"
              checked={isAll}
              indeterminate={selected.size > 0 && !isAll}
              onChange={() => onSelect(new Set(isAll ? [] : messages))}
            />
          </td>
          <th scope="col">Message</th>
          {hasGroups && (
            <th scope="col" class="wide group">
              Group
            </th>
          )}
          <th scope="col" class="short">
            State
          </th>
          <th scope="col" class="number wide short">
            Receives
          </th>
          <th scope="col" class="number wide group">
            Sent
          </th>
        </tr>
      </thead>
      <tbody>
        {messages.map((message) => (
          <Row
            key={message.Position ?? message.MessageId}
            message={message}
            hasGroups={hasGroups}
            isAlone={isComplete && messages.length === 1}
            isSelected={selected.has(message)}
            onToggle={() => toggle(message)}
          />
        ))}
      </tbody>
    </table>
  );
}
