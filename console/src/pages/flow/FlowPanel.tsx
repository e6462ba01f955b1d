import { SLOW_MS, usePoll } from "../../lib/poll";
import { visible } from "../../lib/text";
import { Icon } from "../../ui/Icon";
import { Panel } from "../../ui/Panel";
import { Text } from "../../ui/Text";
import type { Flow, FlowNode } from "./graph";

function Box({
  node: { icon, name, detail, href, tone },
  isSubject,
}: {
  node: FlowNode;
  isSubject?: boolean;
}) {
  const Tag = href ? "a" : "div";
  return (
    <Tag
      class={`flow-node ${isSubject ? "info" : (tone ?? "")}`}
      href={href}
      title={`${visible(name)}\n${detail}`}
    >
      <Icon name={icon} />
      <b class="clipped">
        <Text value={name} />
      </b>
      <small class="clipped">{detail}</small>
    </Tag>
  );
}

/** The style sheet draws the lines between the nested lists, so the elements are in the order of the flow. */
function Branches({ nodes = [], side }: { nodes?: FlowNode[]; side: "before" | "after" }) {
  if (nodes.length === 0) return null;
  return (
    <ul class={`flow-${side}`}>
      {nodes.map((node, index) => (
        <li key={index} class={node.isFailurePath ? "failure-path" : undefined}>
          {side === "before" && <Branches nodes={node.branches} side={side} />}
          <Box node={node} />
          {side === "after" && <Branches nodes={node.branches} side={side} />}
        </li>
      ))}
    </ul>
  );
}

interface Props {
  load: (signal: AbortSignal) => Promise<Flow>;
  /** The flow is loaded again at once when this changes. */
  version?: string;
}

/** Draws the way of the messages. Nothing is shown for a resource without connections. */
export function FlowPanel({ load, version }: Props) {
  const source = usePoll(load, SLOW_MS, version);
  const flow = source.data;
  if (!flow || flow.before.length + flow.after.length === 0) return null;
  return (
    <Panel title="Flow" source={source}>
      <div class="flow">
        <Branches nodes={flow.before} side="before" />
        <Box node={flow.subject} isSubject />
        <Branches nodes={flow.after} side="after" />
      </div>
    </Panel>
  );
}
