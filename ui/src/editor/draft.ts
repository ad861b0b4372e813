// The text in the editor. It survives a reload and a visit to another view, but not the end of the session.
import type { DraftError } from "../api/rows";
import { isSql } from "../components/sql_text";
import { navigate } from "../router";

const DRAFT_KEY = "rainstorm.draft";

export const savedDraft = () => sessionStorage.getItem(DRAFT_KEY) ?? "";
export const saveDraft = (text: string) => sessionStorage.setItem(DRAFT_KEY, text);

export function openInEditor(text: string): void {
  saveDraft(text);
  navigate("new");
}

/** Indexes of a string. */
export type Range = [start: number, end: number];

/** Converts the place of an error, which is in code points, to indexes of `text`. Returns nothing if it has no place. */
export function errorRange(text: string, { line, column, length = 1 }: DraftError): Range | undefined {
  if (line === undefined || column === undefined) return undefined;
  const advance = (from: number, points: number) => from + Array.from(text.slice(from)).slice(0, points).join("").length;
  const lineStart = text.split("\n").slice(0, line - 1).reduce((sum, each) => sum + each.length + 1, 0);
  const start = advance(Math.min(lineStart, text.length), column - 1);
  return [start, advance(start, Math.max(length, 1))];
}

function withSqlSource(text: string, source: string): string {
  const clause = `FROM '${source.replaceAll("'", "''")}'`;
  const present = /\bfrom(\s*'(?:[^']|'')*'|\s*$)/i;
  return present.test(text) ? text.replace(present, () => clause) : `${text.trimEnd()} ${clause}`;
}

/** Replaces the first source of a pipeline or a query, or adds one. */
export function withSource(text: string, source: string): string {
  if (isSql(text)) return withSqlSource(text, source);
  const stages = text.replace(/^\s*[a-z]+:(?:'[^']*'|[^\s|])*/, "");
  return /^\s*($|[|>])/.test(stages) ? source + stages : `${source} | ${stages}`;
}

/** Adds a stage at the end of a pipeline, but before its sink. */
export function withStage(text: string, stage: string): string {
  const sink = /\s*>\s*[a-z]+:\S*\s*$/.exec(text)?.[0] ?? "";
  const before = text.slice(0, text.length - sink.length).trimEnd();
  return `${before}${before && "\n  | "}${stage}${sink}`;
}
