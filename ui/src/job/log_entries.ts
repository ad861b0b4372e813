// Turns the lines of a job's logs into entries that can be sorted without tearing an error apart.
import type { LogLine } from "../api/rows";

export interface LogEntry extends LogLine {
  /** The reason that the line gives, with real line breaks. `text` no longer contains it. */
  reason?: string;
}

const REASON = / reason="((?:\\.|[^"\\])*)"?/s;
const ESCAPES: Record<string, string> = { n: "\n", t: "\t", r: "", '"': '"', "\\": "\\" };
const firstLine = (text = "") => text.split("\n", 1)[0] ?? "";

function withReason(line: LogLine): LogEntry {
  const quoted = line.time === undefined ? undefined : REASON.exec(line.text)?.[1];
  if (quoted === undefined) return { ...line };
  const reason = quoted.replace(/\\(.)/gs, (escape, letter: string) => ESCAPES[letter] ?? escape);
  return { ...line, text: line.text.replace(REASON, ""), reason };
}

/**
 * Lines without a time were written by a program or by a task that ended, and form one entry with their neighbours. An error
 * is logged by its task, printed when that ends, and logged by the leader; only the first of these stays in full.
 */
export function logEntries(lines: LogLine[]): LogEntry[] {
  const entries: LogEntry[] = [];
  let continues = false;
  for (const line of lines) {
    const last = entries.at(-1);
    if (line.time === undefined && continues && last?.node === line.node && last.task === line.task) last.text += `\n${line.text}`;
    else entries.push(withReason(line));
    continues = line.time === undefined;
  }
  const errors = entries.flatMap(({ task, reason }) => (reason && task !== "leader" ? [reason] : []));
  const isRepeated = (text: string) => text.includes("\n") && errors.some((error) => error.startsWith(text) || text.startsWith(error));
  return entries.flatMap((entry) => {
    if (entry.time === undefined) return isRepeated(entry.text) ? [] : [entry];
    return entry.task === "leader" && isRepeated(entry.reason ?? "") ? [{ ...entry, reason: firstLine(entry.reason) }] : [entry];
  });
}

/** Returns the errors of tasks, and the replacements that had another cause, such as a dead node. */
export function failuresIn(entries: LogEntry[]): LogEntry[] {
  const isError = (entry: LogEntry) => entry.level === "error" && entry.task !== "leader";
  const known = new Set(entries.filter(isError).map(({ reason }) => firstLine(reason)));
  const isLoss = ({ text, reason }: LogEntry) => /^(task is replaced|job failed)/.test(text) && !known.has(firstLine(reason));
  return entries.filter((entry) => isError(entry) || isLoss(entry));
}
