import type { ComponentChildren } from "preact";
import { count } from "../lib/format";
import { Button } from "./Button";
import { Icon } from "./Icon";

export interface Column<T> {
  title: string;
  cell: (row: T) => ComponentChildren;
  /** `number` aligns right. `wide` and `widest` hide the column on smaller screens. */
  class?: string;
  isTitleHidden?: boolean;
  sort?: { direction?: "ascending" | "descending"; onClick: () => void };
}

function Heading<T>({ column }: { column: Column<T> }) {
  const { title, sort } = column;
  return (
    <th scope="col" class={column.class} aria-sort={sort?.direction}>
      {sort ? (
        <button type="button" class="sort" onClick={sort.onClick}>
          {title}
          {sort.direction && <Icon name={sort.direction === "ascending" ? "up" : "down"} />}
        </button>
      ) : (
        <span class={column.isTitleHidden ? "unseen" : undefined}>{title}</span>
      )}
    </th>
  );
}

export interface TableProps<T> {
  label: string;
  columns: Column<T>[];
  rows: T[];
  rowKey: (row: T) => string;
}

export function Table<T>({ label, columns, rows, rowKey }: TableProps<T>) {
  return (
    <table aria-label={label}>
      <thead>
        <tr>
          {columns.map((column) => (
            <Heading key={column.title} column={column} />
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={rowKey(row)}>
            {columns.map((column) => (
              <td key={column.title} class={column.class}>
                {column.cell(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Pages are numbered from 0. */
export function Pager({
  page,
  size,
  total,
  onPage,
}: {
  page: number;
  size: number;
  total: number;
  onPage: (page: number) => void;
}) {
  if (total <= size && page === 0) return null;
  const last = Math.max(0, Math.ceil(total / size) - 1);
  return (
    <div class="panel-footer">
      <span>
        {count(Math.min(total, page * size + 1))}–{count(Math.min(total, (page + 1) * size))} of{" "}
        {count(total)}
      </span>
      <div class="actions">
        <Button
          icon="left"
          label="Previous page"
          disabled={page === 0}
          onClick={() => onPage(Math.min(last, page - 1))}
        />
        <Button icon="right" label="Next page" disabled={page >= last} onClick={() => onPage(page + 1)} />
      </div>
    </div>
  );
}
