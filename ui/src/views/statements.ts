// Reads and writes the SQL of the editor of views. Pure. The server decides what a text means.
import type { RowColumn } from "../api/rows";
import { type GraphNode, isServed } from "../api/views";
import { isSqlKeyword, type SqlToken, tokenizeSql } from "../components/sql_text";

// Five minutes of a view with a row for each second. A view with keys has several rows for each time.
const NEWEST_ROWS = 300;
const NEWEST_KEYED_ROWS = 1500;
const OTHER_ROWS = 1000;

const isBlank = ({ kind }: SqlToken) => kind === "space" || kind === "comment";
const wordsOf = (text: string) => tokenizeSql(text).filter((token) => !isBlank(token)).map((token) => token.text);
const joined = (tokens: SqlToken[]) => tokens.map((token) => token.text).join("");
const unquoted = (word: string) => (word.startsWith('"') ? word.slice(1, -1).replaceAll('""', '"') : word.toLowerCase());

/** A script's names keep the case in which they were typed, but the server ignores it. */
export const isNamed = (node: GraphNode, name: string) => node.name.toLowerCase() === name.toLowerCase();

/** What the URL calls a node. A sink or an alert may have the name of a view. */
export const pathOf = (node: GraphNode, nodes: GraphNode[]) => (nodeAt(node.name, nodes) === node ? node.name : node.id);

export function nodeAt(path: string, nodes: GraphNode[]): GraphNode | undefined {
  const named = nodes.filter((node) => isNamed(node, path));
  return nodes.find(({ id }) => id === path) ?? named.find(isServed) ?? named[0];
}

// `isSqlKeyword` has the words that are coloured. These are not, but cannot be names either.
const RESERVED = /^(any|array|both|cast|check|column|constraint|current_\w+|default|do|for|foreign|grant|leading|only|primary|some|unique|user)$/;

export function quotedName(name: string): string {
  return /^[a-z_][a-z0-9_]*$/.test(name) && !isSqlKeyword(name) && !RESERVED.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}

/** If `text` changes the job, returns its statements without a leading EXPLAIN. */
export function changeIn(text: string): string | undefined {
  const tokens = tokenizeSql(text);
  const first = tokens.findIndex((token) => !isBlank(token));
  const statements = tokens[first]?.text.toLowerCase() === "explain" ? joined(tokens.slice(first + 1)) : text;
  const words = wordsOf(statements);
  return words.some((word, i) => (words[i - 1] ?? ";") === ";" && /^(create|drop|alter)$/i.test(word)) ? statements : undefined;
}

export const writesRows = (text: string) => /^(insert|update|delete|truncate)$/i.test(wordsOf(text)[0] ?? "");

/** The last view that the statements create or replace. */
export function createdView(statements: string): string | undefined {
  const words = wordsOf(statements);
  const isName = (word: string, i: number) =>
    word.toLowerCase() !== "if" && /(create|replace)( materialized)? view( if not exists)?$/i.test(words.slice(Math.max(i - 6, 0), i).join(" "));
  return words.filter(isName).map(unquoted).at(-1);
}

/** The first input of the query whose rows the job does not keep. Only a view can read such an input. */
export function unservedInput(query: string, nodes: GraphNode[]): string | undefined {
  const words = wordsOf(query);
  const inputs = words.filter((word, i) => {
    const before = words.slice(Math.max(i - 4, 0), i).join(" ");
    const isOperand = /(distinct|(extract|trim|substring) \( \S+) from$/i.test(before);
    return /(^| )(from|join|(tumble|hop|session) \()$/i.test(before) && !isOperand;
  });
  const isUnserved = (word: string) => {
    const node = nodeAt(unquoted(word), nodes);
    return node !== undefined && !isServed(node);
  };
  const found = inputs.find((word) => word.startsWith("'") || isUnserved(word));
  return found && (found.startsWith("'") ? found : unquoted(found));
}

/** The name of the query's last column, if it has an alias. A number makes it unique. */
export function proposeName(query: string, taken: string[]): string {
  const words = wordsOf(query).map((word) => word.toLowerCase());
  const base = words.find((word, i) => words[i - 1] === "as" && words[i + 1] === "from" && quotedName(word) === word) ?? "result";
  let name = base;
  for (let number = 2; taken.some((each) => each.toLowerCase() === name); number++) name = `${base}_${number}`;
  return name;
}

/** Queries are in PostgreSQL's dialect. The view must be too, or `7 / 2` would change its value. */
export function viewOf(query: string, name: string, replaces: boolean): string {
  return `CREATE ${replaces ? "OR REPLACE " : ""}MATERIALIZED VIEW ${quotedName(name)} WITH (dialect = 'postgres') AS\n${query.trim()}`;
}

export function asReplacement(statement: string): string {
  const tokens = tokenizeSql(statement);
  const places = tokens.flatMap((token, i) => (isBlank(token) ? [] : [i]));
  const words = wordsOf(statement).map((word) => word.toLowerCase());
  if (words[0] !== "create" || words[1] === "or") return statement;
  // IF NOT EXISTS contradicts OR REPLACE.
  const condition = words.slice(0, 4).indexOf("if");
  const [from = 0, to = 0] = condition > 0 && words[condition + 1] === "not" ? [places[condition], places[condition + 3]] : [];
  return tokens.map(({ text }, i) => (i === places[0] ? `${text} OR REPLACE` : i >= from && i < to ? "" : text)).join("");
}

/** Returns nothing for what no statement of its own has created, such as the sink of a COPY. */
export function dropOf({ name, sql = "" }: GraphNode): string | undefined {
  const noun = /^create (?:or replace )?(?:temp\w* )?(materialized view|view|table|sink|alert) /i.exec(wordsOf(sql).join(" "))?.[1];
  return noun && `DROP ${noun.toUpperCase()} ${quotedName(name)}`;
}

export const allRowsOf = (view: string) => `SELECT * FROM ${quotedName(view)}`;

/** The query behind the chart of a view: its newest rows if it has a time, or else its largest. */
export function chartQueryOf(view: string, columns: RowColumn[]): string {
  const first = (type: RowColumn["type"]) => columns.findIndex((column) => column.type === type);
  const order = (column: number) => `ORDER BY ${quotedName(columns[column]?.name ?? "")}`;
  const [time, text, number] = [first("time"), first("text"), first("number")];
  if (time >= 0) return `${allRowsOf(view)} ${order(time)} DESC LIMIT ${text >= 0 ? NEWEST_KEYED_ROWS : NEWEST_ROWS}`;
  if (text >= 0 && number >= 0) return `${allRowsOf(view)} ${order(number)} DESC NULLS LAST LIMIT ${OTHER_ROWS}`;
  return `${allRowsOf(view)} ${columns.length > 1 ? `${order(0)} ` : ""}LIMIT ${OTHER_ROWS}`;
}

/** A first query on a table: its rows in each second, or their number. */
export function firstQueryOf({ name, columns = [] }: GraphNode): string {
  const input = quotedName(name);
  const time = columns.find((column) => column.kind === "time");
  if (!time) return `SELECT count(*) AS total\nFROM ${input}`;
  return `SELECT date_trunc('second', ${quotedName(time.name)}) AS at, count(*) AS per_second\nFROM ${input}\nGROUP BY 1`;
}
