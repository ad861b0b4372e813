// A text area with colours and underlined errors. Its own text is transparent, and copies behind it supply these.
import type { RefObject } from "preact";

import type { DraftSource } from "../api/rows";
import { JobText } from "../components/job_text";
import { plural } from "../format";
import { COLUMN_LIST_ID, ColumnList, optionId, useCompletion } from "./column_list";
import type { Range } from "./draft";

interface CodeInputProps {
  label: string;
  placeholder: string;
  text: string;
  underlined: Range[];
  describedBy: string;
  /** Their columns are completed. */
  sources: DraftSource[];
  inputRef: RefObject<HTMLTextAreaElement | null>;
  onChange: (text: string) => void;
}

export function CodeInput({ label, placeholder, text, underlined, describedBy, sources, inputRef, onChange }: CodeInputProps) {
  const { completion, selected, open, close, accept, onKeyDown } = useCompletion(inputRef, text, sources);
  return (
    <div class="code-input">
      {underlined.map(([start, end], i) => (
        <pre key={i} class="underlines" aria-hidden="true">
          {text.slice(0, start)}
          <mark>{text.slice(start, end) || " "}</mark>
          {text.slice(end)}
        </pre>
      ))}
      <pre aria-hidden="true">
        <JobText text={text} />
        {"\n"}
      </pre>
      <textarea
        ref={inputRef}
        aria-label={label}
        aria-describedby={describedBy}
        aria-invalid={underlined.length > 0}
        aria-autocomplete="list"
        aria-haspopup="listbox"
        aria-keyshortcuts="Control+Space"
        aria-controls={completion && COLUMN_LIST_ID}
        aria-activedescendant={selected === undefined ? undefined : optionId(selected)}
        placeholder={placeholder}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        value={text}
        onInput={(event) => {
          onChange(event.currentTarget.value);
          open(event.currentTarget);
        }}
        onKeyDown={onKeyDown}
        onMouseDown={close}
        onBlur={close}
      />
      {completion && <ColumnList text={text} completion={completion} selected={selected} onAccept={accept} />}
      <span class="spoken" role="status">
        {completion && `${plural(completion.choices.length, "column")}. The arrow keys select, Tab inserts, and Escape closes the list.`}
      </span>
    </div>
  );
}
