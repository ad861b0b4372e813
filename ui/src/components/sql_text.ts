// Recognizes and splits SQL. This is only for display: the node decides what the text means.

export interface SqlToken {
  text: string;
  kind: "space" | "comment" | "verb" | "string" | "word";
}

const TOKEN = /\s+|--[^\n]*|\/\*.*?(?:\*\/|$)|'[^']*'|(?:"[^"]*")+|\|\||[\p{L}\p{N}_.]+|./gsu;
const FIRST_WORD = /^(select|with|from|values|create|drop|alter|copy|set|explain|describe|summarize|pivot|unpivot)$/i;
const KEYWORDS = new Set(
  (
    "all alter and anti as asc asof between by case copy create cross desc describe distinct drop else end except exists explain false " +
    "fetch from full group having ilike in inner intersect interval into is join lateral left like limit materialized natural not null " +
    "offset on or order outer over partition qualify replace right select semi set table then to true union using values " +
    "view when where window with"
  ).split(" "),
);

export const isSqlKeyword = (word: string) => KEYWORDS.has(word.toLowerCase());

function kindOf(word: string): SqlToken["kind"] {
  if (word.trim() === "") return "space";
  if (word.startsWith("--") || word.startsWith("/*")) return "comment";
  if (word.startsWith("'")) return "string";
  return isSqlKeyword(word) ? "verb" : "word";
}

export const tokenizeSql = (text: string): SqlToken[] => (text.match(TOKEN) ?? []).map((word) => ({ text: word, kind: kindOf(word) }));

/** `select` and `set` are also verbs, but verbs are in lower case, and a pipeline has a bar outside quotes. */
export function isSql(text: string): boolean {
  const words = tokenizeSql(text).filter(({ kind }) => kind !== "space" && kind !== "comment");
  const first = words.find(({ text }) => text !== "(")?.text ?? "";
  return FIRST_WORD.test(first) && (first !== first.toLowerCase() || !words.some((word) => word.text === "|"));
}
