// A text area with colours and underlined errors. Its own text is transparent, and copies behind it supply these.
import type { Ref } from "preact";

import { JobText } from "../components/job_text";
import type { Range } from "./draft";

interface CodeInputProps {
  text: string;
  underlined: Range[];
  describedBy: string;
  inputRef: Ref<HTMLTextAreaElement>;
  onChange: (text: string) => void;
}

export function CodeInput({ text, underlined, describedBy, inputRef, onChange }: CodeInputProps) {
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
        aria-label="Text of the job"
        aria-describedby={describedBy}
        aria-invalid={underlined.length > 0}
        placeholder={"SOURCE | STAGE | … > SINK\nor SELECT … FROM 'SOURCE'"}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        value={text}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </div>
  );
}
