import { useState } from "preact/hooks";
import { Pager, Table, type TableProps } from "../../ui/Table";

const PAGE_SIZE = 15;

/** Shows a long table one page at a time. */
export function PagedTable<T>({ rows, ...table }: TableProps<T>) {
  const [chosen, setPage] = useState(0);
  const page = Math.max(0, Math.min(chosen, Math.ceil(rows.length / PAGE_SIZE) - 1));
  return (
    <>
      <Table {...table} rows={rows.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)} />
      <Pager page={page} size={PAGE_SIZE} total={rows.length} onPage={setPage} />
    </>
  );
}
