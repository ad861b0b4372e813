// Colours the text of a job. This is only for display: the node decides what the text means.
import { isSql, tokenizeSql } from "./sql_text";

interface Token {
  text: string;
  kind: "space" | "pipe" | "verb" | "address" | "string" | "comment" | "word";
}

const TOKEN = /\s+|\|\||\||"(?:\\.|[^"\\])*"|'[^']*'|[^\s|"']+|["']/gs;
const ADDRESS = /^[a-z]+:/;
const TASK_COUNT = /^\d+(-\d+)?x$/;
const JOB_FILE = /^apiVersion:/m;
// It ends the description of a stage that was compiled from SQL.
const PLACE_IN_SCRIPT = /:\d+:\d+\)( \| |$)/;
const FIELD_NAME = /^\{?[A-Za-z_-]+:$/;

export function tokenize(text: string): Token[] {
  if (isSql(text)) return tokenizeSql(text);
  const words = text.match(TOKEN) ?? [];
  const isJobFile = JOB_FILE.test(text);
  let startsStep = !isJobFile;
  return words.map((word, i) => {
    if (word.trim() === "") return { text: word, kind: "space" };
    if (isJobFile && FIELD_NAME.test(word)) return { text: word, kind: "verb" };
    if (word === "|" || (word === ">" && ADDRESS.test(words[i + 2] ?? ""))) {
      startsStep = true;
      return { text: word, kind: "pipe" };
    }
    if (!startsStep || TASK_COUNT.test(word)) return { text: word, kind: /^["']/.test(word) ? "string" : "word" };
    startsStep = false;
    return { text: word, kind: ADDRESS.test(word) ? "address" : "verb" };
  });
}

/** Splits a pipeline into its source, its stages and its sink. */
export function steps(text: string): string[] {
  if (PLACE_IN_SCRIPT.test(text)) return text.split(" | ");
  const parts = [""];
  for (const token of tokenize(text)) parts.push(token.kind === "pipe" ? "" : `${parts.pop() ?? ""}${token.text}`);
  return parts.map((part) => part.trim()).filter(Boolean);
}

/** The node quotes the operator of a simple `where`, because earlier releases need that. People do not type it so. */
export const asTyped = (text: string) => text.replace(/((?:^|\| )(?:[\d-]+x )?where [^\s'"]+ )'([<>]=?|[!=]=|!?~)' /g, "$1$2 ");

export function JobText({ text }: { text: string }) {
  return (
    <>
      {tokenize(asTyped(text)).map(({ text, kind }, i) =>
        kind === "space" || kind === "word" ? text : <span key={i} class={`token-${kind}`}>{text}</span>,
      )}
    </>
  );
}
