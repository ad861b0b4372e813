// The list of columns that opens at the caret. The focus stays in the text area, which names the selected option.
import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import type { DraftSource } from "../api/rows";
import { type Choice, type Completion, completionAt } from "./completion";
import type { Range } from "./draft";

export const COLUMN_LIST_ID = "column-list";
export const optionId = (index: number) => `column-option-${index}`;

/** Edits as typing does, so that the browser can undo it. */
export function typeInto(input: HTMLTextAreaElement, text: string, range?: Range): void {
  input.focus();
  if (range) input.setSelectionRange(...range);
  document.execCommand("insertText", false, text);
}

interface Opening {
  /** The list closes if the text changes in another way than by typing. */
  text: string;
  caret: number;
  isRequested: boolean;
  /** A list that has opened by itself has no selection, so Enter still begins a new line. */
  selected?: number;
}

function shownCompletion({ text, caret, isRequested }: Opening, sources: DraftSource[]): Completion | undefined {
  const completion = completionAt(text, caret, sources);
  if (!completion || completion.choices.length === 0) return undefined;
  const isComplete = completion.choices.every(({ spelled }) => spelled === text.slice(...completion.range));
  return isRequested || (completion.isBegun && !isComplete) ? completion : undefined;
}

export function useCompletion(input: RefObject<HTMLTextAreaElement | null>, text: string, sources: DraftSource[]) {
  const [opening, setOpening] = useState<Opening>();
  const completion = opening?.text === text ? shownCompletion(opening, sources) : undefined;
  const choices = completion?.choices ?? [];
  const selected = opening?.selected !== undefined && opening.selected < choices.length ? opening.selected : undefined;
  const close = () => setOpening(undefined);
  const open = ({ value, selectionEnd }: HTMLTextAreaElement, isRequested = false) =>
    setOpening({ text: value, caret: selectionEnd, isRequested, ...(isRequested && { selected: 0 }) });
  const accept = (choice?: Choice) => {
    if (choice && input.current) typeInto(input.current, choice.spelled, completion?.range);
    close();
  };

  // Returns false if the key keeps its usual meaning.
  const takeKey = ({ key, ctrlKey, metaKey, altKey, shiftKey }: KeyboardEvent): boolean => {
    if (key === " " && ctrlKey && input.current) {
      open(input.current, true);
    } else if (!opening || !completion || ctrlKey || metaKey || altKey || shiftKey) {
      return false;
    } else if (key === "ArrowDown" || key === "ArrowUp") {
      const next = key === "ArrowDown" ? (selected ?? -1) + 1 : (selected ?? 0) + choices.length - 1;
      setOpening({ ...opening, selected: next % choices.length });
    } else if (key === "Tab" || (key === "Enter" && selected !== undefined)) {
      accept(choices[selected ?? 0]);
    } else if (key === "Escape") {
      close();
    } else {
      return false;
    }
    return true;
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing) return;
    if (takeKey(event)) {
      event.preventDefault();
      event.stopPropagation();
    } else if (/^(Arrow|Page|Home|End|Enter)/.test(event.key)) {
      close();
    }
  };
  return { completion, selected, open, close, accept, onKeyDown };
}

interface ColumnListProps {
  text: string;
  completion: Completion;
  selected?: number;
  onAccept: (choice: Choice) => void;
}

/** An invisible copy of the text shows where the word is. */
export function ColumnList({ text, completion: { range, choices }, selected, onAccept }: ColumnListProps) {
  const word = useRef<HTMLSpanElement>(null);
  const list = useRef<HTMLUListElement>(null);
  useLayoutEffect(() => {
    const { offsetLeft = 0, offsetTop = 0 } = word.current ?? {};
    list.current?.style.setProperty("--left", `${offsetLeft}px`);
    list.current?.style.setProperty("--top", `${offsetTop}px`);
    list.current?.querySelector("[aria-selected=true]")?.scrollIntoView({ block: "nearest" });
  });
  return (
    <>
      <pre class="ruler" aria-hidden="true">
        {text.slice(0, range[0])}
        <span ref={word}>{text.slice(...range) || "\u200b"}</span>
        {text.slice(range[1])}
      </pre>
      <ul ref={list} id={COLUMN_LIST_ID} role="listbox" aria-label="Columns" tabIndex={-1} onMouseDown={(event) => event.preventDefault()}>
        {choices.map((choice, i) => (
          <li key={choice.name} id={optionId(i)} role="option" aria-selected={i === selected} onClick={() => onAccept(choice)}>
            <code>{choice.name}</code> <span class="muted">{choice.type}</span>
          </li>
        ))}
      </ul>
    </>
  );
}
