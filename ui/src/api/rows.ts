// The responses that carry a job's rows and logs, and those about drafts. docs/api/openapi.yaml describes their fields.

export interface RowColumn {
  name: string;
  type: "text" | "number" | "time";
  key?: boolean;
}

/** Numbers are strings too, so that they keep their digits. */
export type Cells = (string | null)[];

export interface RowTable {
  /** When a live query was sent, in Unix seconds. */
  askedAt?: number;
  format: "columns" | "json" | "lines";
  columns: RowColumn[];
  /** Oldest first. */
  rows: Cells[];
  /** The indexes of the columns with the bounds of a window. */
  window?: { start: number; end: number };
  more: boolean;
}

export interface Results extends RowTable {
  output?: string;
  /** The rows are the sum of an output with weights, in the order of their values. */
  current?: boolean;
  note?: string;
}

export interface Tap extends RowTable {
  stage: string;
  stages: { name: string; stage: number; text: string }[];
  note?: string;
}

export interface LogLine {
  time?: string;
  level?: string;
  node: string;
  task: string;
  text: string;
}

export interface Logs {
  lines: LogLine[];
  warnings?: string[];
}

export interface RefusedRow {
  place: string;
  code: string;
  reason: string;
  stderr?: string;
  line: string;
}

export interface Quarantine {
  rows: RefusedRow[];
  more: boolean;
}

/** `line` and `column` count from 1. `column` and `length` are in code points. */
export interface DraftError {
  code: string;
  message: string;
  next?: string;
  details?: Record<string, string>;
  line?: number;
  column?: number;
  length?: number;
}

export interface DraftColumn {
  name: string;
  /** As DESCRIBE shows it. */
  type: string;
}

export interface DraftSource {
  name: string;
  aliases: string[];
  columns: DraftColumn[];
}

export interface DraftCheck {
  errors: DraftError[];
  warnings?: string[];
  /** A part of the check was left out, and a warning says why. */
  partial?: boolean;
  /** The query cannot be submitted as it is, and a warning says why. */
  preview_only?: boolean;
  serves_views?: boolean;
  sources?: DraftSource[];
  endless?: boolean;
  columns?: string[];
}

export interface PreviewInput {
  source: string;
  part: "all" | "first" | "newest" | "own";
  lines: number;
  stored_bytes?: number;
}

export interface DraftPreview extends Partial<RowTable> {
  errors: DraftError[];
  warnings?: string[];
  input_lines?: number;
  inputs?: PreviewInput[];
  refused?: RefusedRow[];
}
