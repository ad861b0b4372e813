// A text area with colours and underlined errors. Its own text is transparent, and two copies behind it supply these.
import type { Ref } from "preact";

import { JobText } from "../components/job_text";

interface CodeInputProps {
  text: string;
  /** The indexes of the characters to underline. */
  error?: [start: number, end: number];
  describedBy: string;
  inputRef: Ref<HTMLTextAreaElement>;
  onChange: (text: string) => void;
}

export function CodeInput({ text, error, describedBy, inputRef, onChange }: CodeInputProps) {
  return (
    <div class="code-input">
      {error && (
        <pre class="underlines" aria-hidden="true">
          {text.slice(0, error[0])}
          <mark>{text.slice(...error) || " "}</mark>
          {text.slice(error[1])}
        </pre>
      )}
      <pre aria-hidden="true">
        <JobText text={text} />
        {"\n"}
      </pre>
      <textarea
        ref={inputRef}
        aria-label="Text of the job"
        aria-describedby={describedBy}
        aria-invalid={error !== undefined}
        placeholder="SOURCE | STAGE | … > SINK"
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        value={text}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </div>
  );
}
