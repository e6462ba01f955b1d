import { useEffect, useState } from "preact/hooks";
import type { QueueSummary } from "../../api/types";
import { compact } from "../../lib/format";
import { Button } from "../../ui/Button";
import { Field, Segments, type useForm } from "../../ui/form";
import { Icon } from "../../ui/Icon";
import { criteria, type Filter, filterOf } from "./filter";

interface Props {
  filter: Filter;
  /** What the user has typed, which becomes the filter when it is submitted. */
  form: ReturnType<typeof useForm<Filter>>;
  summary?: QueueSummary;
  onSearch: (filter: Filter) => void;
}

/** A search scans the queue, so it starts only when the user submits it. */
export function Filters({ filter, form, summary, onSearch }: Props) {
  const [draft, bind, setDraft] = form;
  const [isExpanded, setExpanded] = useState(false);
  const key = JSON.stringify(filter);
  // The key identifies the filter.
  useEffect(() => {
    setDraft(filter);
    if (filter.id || filter.group || filter.attribute || filter.value) setExpanded(true);
  }, [key]);
  const submit = (event: Event) => {
    event.preventDefault();
    onSearch(draft);
  };
  const states: [Filter["state"], string, string?][] = [
    ["all", "All"],
    ["visible", "Visible", summary && compact(summary.visible)],
    ["in-flight", "In flight", summary && compact(summary.in_flight)],
    ["delayed", "Delayed", summary && compact(summary.delayed)],
  ];
  return (
    <form class="toolbar" aria-label="Search messages" onSubmit={submit}>
      <Segments
        label="State"
        options={states}
        value={filter.state}
        onChange={(state) => onSearch({ ...draft, state })}
      />
      <div class="search">
        <Icon name="search" />
        <input
          type="search"
          aria-label="Body contains"
          placeholder="Text or ID"
          aria-keyshortcuts="/"
          spellcheck={false}
          value={draft.body}
          onInput={(event) => bind("body").onChange(event.currentTarget.value)}
        />
        <kbd>/</kbd>
      </div>
      <Button isSubmit>Search</Button>
      <button
        type="button"
        class="button quiet"
        aria-expanded={isExpanded}
        onClick={() => setExpanded(!isExpanded)}
      >
        <Icon name="right" />
        More filters
      </button>
      {criteria(filter).length > 0 && (
        <Button kind="quiet" icon="close" onClick={() => onSearch(filterOf({ state: filter.state }))}>
          Clear filters
        </Button>
      )}
      {isExpanded && (
        <div class="fields">
          <Field label="Message ID" {...bind("id")} />
          <Field label="Group ID" {...bind("group")} />
          <Field label="Attribute name" required={Boolean(draft.value)} {...bind("attribute")} />
          <Field label="Attribute value" required={Boolean(draft.attribute)} {...bind("value")} />
        </div>
      )}
    </form>
  );
}
