// Recognizes and splits SQL. This is only for display: the node decides what the text means.

export interface SqlToken {
  text: string;
  kind: "space" | "comment" | "verb" | "string" | "word";
}

const TOKEN = /\s+|--[^\n]*|\/\*.*?(?:\*\/|$)|'[^']*'|"[^"]*"|\|\||[\p{L}\p{N}_.]+|./gsu;
const FIRST_WORD = /^(select|with|from|values|create|copy|set|explain)$/i;
const KEYWORDS = new Set(
  (
    "all and as asc asof between by case copy create cross desc distinct else end except exists explain from full group " +
    "having in inner intersect interval is join left like limit not null offset on or order outer over partition qualify " +
    "right select set table then to union using values view when where window with"
  ).split(" "),
);

function kindOf(word: string): SqlToken["kind"] {
  if (word.trim() === "") return "space";
  if (word.startsWith("--") || word.startsWith("/*")) return "comment";
  if (word.startsWith("'")) return "string";
  return KEYWORDS.has(word.toLowerCase()) ? "verb" : "word";
}

export const tokenizeSql = (text: string): SqlToken[] => (text.match(TOKEN) ?? []).map((word) => ({ text: word, kind: kindOf(word) }));

/** `select` and `set` are also verbs, but only a pipeline has a bar outside quotes. */
export function isSql(text: string): boolean {
  const words = tokenizeSql(text).filter(({ kind }) => kind !== "space" && kind !== "comment");
  return FIRST_WORD.test(words[0]?.text ?? "") && !words.some((word) => word.text === "|");
}
