// Finds the columns that can continue the word at the caret. Pure.
import type { DraftColumn, DraftSource } from "../api/rows";
import { isSql, isSqlKeyword } from "../components/sql_text";
import type { Range } from "./draft";

export interface Choice extends DraftColumn {
  /** The name as it is typed, with quotes if it needs them. */
  spelled: string;
}

export interface Completion {
  /** The word that a choice replaces. */
  range: Range;
  /** False if neither a letter, a quote nor a dot stands before the caret. */
  isBegun: boolean;
  choices: Choice[];
}

const MOST_CHOICES = 50;
const PLAIN_NAME = /^[\p{L}_][\p{L}\p{N}_]*$/u;
// Each pattern splits the text before the caret. A string, a comment or a quoted name may be open at its end.
const SQL_PART = /--[^\n]*|\/\*.*?(?:\*\/|$)|'[^']*'?|"(?:[^"]|"")*"?|`(?:[^`]|``)*`?|[\p{L}\p{N}_]+|\s+|./gsu;
const PIPELINE_PART = /'[^']*'?|"[^"]*"?|`(?:[^`]|``)*`?|[a-z]+:[^\s|]*|[\p{L}\p{N}_]+|\s+|\|\||./gsu;

export function spelledName(name: string, inSql: boolean): string {
  if (PLAIN_NAME.test(name) && !isSqlKeyword(name)) return name;
  const quote = inSql ? '"' : "`";
  return quote + name.replaceAll(quote, quote + quote) + quote;
}

function unquoted(word: string): string {
  const quote = word.charAt(0);
  if (quote !== '"' && quote !== "`") return word;
  return word.slice(1).replaceAll(new RegExp(`${quote}(${quote}?)`, "g"), "$1");
}

/** The members of a type such as STRUCT(id BIGINT, tags VARCHAR[]). */
export function membersOf(type: string): DraftColumn[] {
  const members = [""];
  let depth = 0;
  for (const part of /^STRUCT\((.*)\)$/s.exec(type)?.[1]?.match(/"[^"]*"|./gs) ?? []) {
    depth += Number(part === "(") - Number(part === ")");
    members.push(part === "," && depth === 0 ? "" : `${members.pop() ?? ""}${part}`);
  }
  return members.flatMap((member) => {
    const [, name, type] = /^\s*((?:"[^"]*")+|\S+) (.+)$/s.exec(member) ?? [];
    return name && type ? [{ name: unquoted(name), type }] : [];
  });
}

const isSame = (a: string, b: string) => a.toLowerCase() === b.toLowerCase();

/** `path` has the names before the last dot. An unknown first name may be an alias that the node has not seen yet. */
function columnsAfter(path: string[], sources: DraftSource[]): DraftColumn[] {
  const [first = ""] = path;
  const named = sources.filter(({ name, aliases }) => [name, ...aliases].some((each) => isSame(each, first)));
  let columns = (named.length > 0 ? named : sources).flatMap((source) => source.columns);
  const beginsWithColumn = named.length === 0 && columns.some(({ name }) => isSame(name, first));
  for (const step of path.slice(beginsWithColumn ? 0 : 1)) {
    columns = columns.filter(({ name }) => isSame(name, step)).flatMap(({ type }) => membersOf(type));
  }
  return columns;
}

/** Returns nothing where no column can stand: in a string, a comment, a number or an address, and in place of a verb. */
export function completionAt(text: string, caret: number, sources: DraftSource[]): Completion | undefined {
  const inSql = isSql(text);
  const isName = (part = "") => PLAIN_NAME.test(part) || part.startsWith("`") || (inSql && part.startsWith('"'));
  const parts: string[] = text.slice(0, caret).match(inSql ? SQL_PART : PIPELINE_PART) ?? [];
  if (/^(['\p{N}]|--|\/\*|[a-z]+:)/u.test(parts.at(-1) ?? "") || (!inSql && parts.at(-1)?.startsWith('"'))) return undefined;
  const word = isName(parts.at(-1)) ? (parts.pop() ?? "") : "";
  const path: string[] = [];
  for (; parts.at(-1) === "." && isName(parts.at(-2)); parts.length -= 2) path.unshift(unquoted(parts.at(-2) ?? ""));
  if (!inSql && (parts.filter((part) => part.trim() !== "").at(-1) ?? "|") === "|") return undefined;

  const typed = unquoted(word).toLowerCase();
  const choices = new Map<string, Choice>();
  for (const column of columnsAfter(path, sources)) {
    if (choices.size === MOST_CHOICES || choices.has(column.name) || !column.name.toLowerCase().startsWith(typed)) continue;
    choices.set(column.name, { ...column, spelled: spelledName(column.name, inSql) });
  }
  const isOpenQuote = word.split(/["`]/).length % 2 === 0;
  const rest = isOpenQuote ? new RegExp(`^[\\p{L}\\p{N}_]*${word.charAt(0)}?`, "u") : /^[\p{L}\p{N}_]*/u;
  const end = caret + (word === "" ? 0 : (rest.exec(text.slice(caret))?.[0].length ?? 0));
  return { range: [caret - word.length, end], isBegun: word !== "" || path.length > 0, choices: [...choices.values()] };
}
