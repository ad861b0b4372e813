import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

import { count, UNKNOWN } from "../format";
import { Empty } from "./notice";

type SortKey = string | number | undefined;

export interface Column<Row> {
  title: string;
  /** What the column sorts by, and shows unless it has `cell`. */
  value: (row: Row) => SortKey;
  cell?: (row: Row) => ComponentChildren;
  /** Classes of the cells: "number" aligns right, "wide" takes the spare width, "optional" hides in a narrow window. */
  class?: string;
}

export function numberColumn<Row>(
  title: string,
  value: (row: Row) => number | undefined,
  format: (value: number) => string,
  extraClass = "",
): Column<Row> {
  const cell = (row: Row) => {
    const number = value(row);
    return number === undefined ? UNKNOWN : format(number);
  };
  return { title, value, cell, class: `number ${extraClass}` };
}

const COLLATOR = new Intl.Collator("en", { numeric: true });

export function compare(a: SortKey, b: SortKey): number {
  if (a === undefined || b === undefined) return Number(b === undefined) - Number(a === undefined);
  return typeof a === "number" && typeof b === "number" ? a - b : COLLATOR.compare(String(a), String(b));
}

interface Order {
  column: number;
  descending: boolean;
}

function sorted<Row>(rows: Row[], columns: Column<Row>[], order: Order | undefined): Row[] {
  const value = order && columns[order.column]?.value;
  return value ? [...rows].sort((a, b) => compare(value(a), value(b)) * (order.descending ? -1 : 1)) : rows;
}

interface PagerProps {
  page: number;
  pageSize: number;
  total: number;
  onChange: (page: number) => void;
}

function Pager({ page, pageSize, total, onChange }: PagerProps) {
  const end = Math.min((page + 1) * pageSize, total);
  return (
    <footer class="pager">
      <span class="muted">
        {count(page * pageSize + 1)}–{count(end)} of {count(total)}
      </span>
      <button disabled={page === 0} onClick={() => onChange(page - 1)}>
        Previous
      </button>
      <button disabled={end === total} onClick={() => onChange(page + 1)}>
        Next
      </button>
    </footer>
  );
}

interface TableProps<Row> {
  label: string;
  columns: Column<Row>[];
  rows: Row[];
  /** Identifies a row whose cells have state or can have the focus. */
  rowKey?: (row: Row) => string;
  empty: ComponentChildren;
  pageSize?: number;
}

/** A sortable table. It renders one page at a time, so a long list costs no more than a short one. */
export function Table<Row>({ label, columns, rows, rowKey, empty, pageSize = 25 }: TableProps<Row>) {
  const [order, setOrder] = useState<Order>();
  const [wantedPage, setPage] = useState(0);
  if (rows.length === 0) return <Empty>{empty}</Empty>;

  const page = Math.min(wantedPage, Math.ceil(rows.length / pageSize) - 1);
  const visible = sorted(rows, columns, order).slice(page * pageSize, (page + 1) * pageSize);
  const sortBy = (column: number) => {
    const largestFirst = columns[column]?.class?.includes("number") ?? false;
    setOrder({ column, descending: order?.column === column ? !order.descending : largestFirst });
    setPage(0);
  };
  const direction = order?.descending ? "descending" : "ascending";
  return (
    <>
      <div class="scroll">
        <table aria-label={label}>
          <thead>
            <tr>
              {columns.map((column, i) => (
                <th key={i} scope="col" class={column.class} aria-sort={order?.column === i ? direction : undefined}>
                  <button onClick={() => sortBy(i)}>{column.title}</button>
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {visible.map((row, index) => (
              <tr key={rowKey?.(row) ?? index}>
                {columns.map((column, i) => (
                  <td key={i} class={column.class}>
                    {column.cell ? column.cell(row) : (column.value(row) ?? UNKNOWN)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {rows.length > pageSize && <Pager page={page} pageSize={pageSize} total={rows.length} onChange={setPage} />}
    </>
  );
}
