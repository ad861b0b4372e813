// Writing a job. The node checks the text after each pause in the typing.
import { useEffect, useRef, useState } from "preact/hooks";

import { asApiError, isBusy, post, route } from "../api/client";
import type { Polled } from "../api/poll";
import type { DraftCheck, DraftPreview } from "../api/rows";
import { Icon } from "../components/icon";
import { ErrorNotice, Warnings } from "../components/notice";
import { isSql } from "../components/sql_text";
import { useTitle } from "../router";
import { useSession } from "../session";
import { CodeInput } from "./code_input";
import { typeInto } from "./column_list";
import { spelledName } from "./completion";
import { errorRange, savedDraft, saveDraft, withSource, withStage } from "./draft";
import { Guide } from "./guide";
import { DraftErrorNotice, PreviewCard } from "./preview";
import { SubmitDialog } from "./submit";

const CHECK_DELAY_MS = 400;
const RETRY_DELAY_MS = 1000;
const LABELS = {
  label: "Text of the job",
  placeholder: "SOURCE | STAGE | … > SINK\nor SELECT … FROM 'SOURCE'\nor CREATE MATERIALIZED VIEW name AS SELECT …",
  describedBy: "findings",
};

/** A response, with the text that it is about. */
type Answer<T> = Polled<T> & { text: string };

async function ask<T>(path: string, body: { text: string }, signal: AbortSignal): Promise<Answer<T>> {
  for (;;) {
    try {
      return { text: body.text, data: await post<T>(path, body, signal) };
    } catch (failure) {
      const error = asApiError(failure);
      if (!isBusy(error)) return { text: body.text, error };
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
  }
}

function useCheck(text: string): Answer<DraftCheck> | undefined {
  const [answer, setAnswer] = useState<Answer<DraftCheck>>();
  useEffect(() => {
    if (text.trim() === "") return;
    const controller = new AbortController();
    const timer = setTimeout(() => {
      void ask<DraftCheck>(route`/drafts/check`, { text }, controller.signal).then((fresh) => {
        if (!controller.signal.aborted) setAnswer(fresh);
      });
    }, CHECK_DELAY_MS);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [text]);
  return text.trim() === "" ? undefined : answer;
}

function usePreview(): [Answer<DraftPreview> | undefined, (text: string, sample: string) => void] {
  const [answer, setAnswer] = useState<Answer<DraftPreview>>();
  const pending = useRef<AbortController | undefined>(undefined);
  const start = (text: string, sample: string) => {
    pending.current?.abort();
    const controller = new AbortController();
    pending.current = controller;
    setAnswer({ text });
    void ask<DraftPreview>(route`/drafts/preview`, { text, ...(sample && { sample }) }, controller.signal).then((fresh) => {
      if (!controller.signal.aborted) setAnswer(fresh);
    });
  };
  useEffect(() => () => pending.current?.abort(), []);
  return [answer, start];
}

function Findings({ check }: { check: Answer<DraftCheck> }) {
  const { errors = [], warnings, columns = [], endless, partial, preview_only, serves_views } = check.data ?? {};
  const course = serves_views ? "serves its views until it is stopped" : endless ? "runs until it is stopped" : "ends with its input";
  return (
    <>
      <ErrorNotice error={check.error} />
      {errors.map((error, i) => (
        <DraftErrorNotice key={i} error={error} />
      ))}
      <Warnings warnings={warnings} />
      {check.data && errors.length === 0 && !partial && (
        <p class="valid" role="status">
          <Icon name="ok" />{" "}
          {preview_only ? "The query is valid for a preview." : `The job is valid, and ${course}.`}
          {columns.length > 0 && (
            <span class="muted">
              {" "}
              Columns: <code>{columns.join(", ")}</code>
            </span>
          )}
        </p>
      )}
    </>
  );
}

function SampleInput({ sample, onChange }: { sample: string; onChange: (sample: string) => void }) {
  return (
    <details>
      <summary>Preview on your own lines{sample && " (in use)"}</summary>
      <textarea
        aria-label="Sample lines"
        placeholder="Paste lines here to use them instead of the first source."
        rows={5}
        wrap="off"
        spellcheck={false}
        value={sample}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </details>
  );
}

export function EditorView() {
  const { read_only } = useSession();
  const [text, setText] = useState(savedDraft);
  const [sample, setSample] = useState("");
  const [isSubmitting, setSubmitting] = useState(false);
  const input = useRef<HTMLTextAreaElement>(null);
  const check = useCheck(text);
  const [preview, startPreview] = usePreview();
  useTitle("New job");
  useEffect(() => saveDraft(text), [text]);
  useEffect(() => input.current?.focus(), []);

  const errors = (check?.text === text && check.data?.errors) || [];
  const underlined = errors.map((error) => errorRange(text, error)).filter((range) => range !== undefined);
  const sources = check?.data?.sources ?? [];
  // An error may concern only the sink, or a source that pasted lines replace, so none prevents a preview.
  const canPreview = text.trim() !== "";
  const canSubmit = canPreview && errors.length === 0 && !(check?.text === text && check.data?.preview_only);
  const insert = (changed: string) => {
    setText(changed);
    input.current?.focus();
  };
  const previewOnKey = (event: KeyboardEvent) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey) && canPreview) startPreview(text, sample);
  };
  return (
    <>
      <header class="title">
        <h1>New job</h1>
        <span class="muted summary">a pipeline, SQL or a job file, as for rainstorm submit</span>
      </header>
      <div class="editor-layout">
        <div class="column">
          <div class="card editor" onKeyDown={previewOnKey}>
            <CodeInput {...LABELS} text={text} underlined={underlined} sources={sources} inputRef={input} onChange={setText} />
            <div id="findings" class={check?.text === text ? "" : "outdated"}>
              {check && <Findings check={check} />}
            </div>
            <SampleInput sample={sample} onChange={setSample} />
            <footer class="tools">
              <span class="muted">{read_only && "A read-only token cannot submit jobs."}</span>
              <button disabled={!canPreview} onClick={() => startPreview(text, sample)}>
                Preview <kbd aria-hidden="true">Ctrl ↵</kbd>
              </button>
              <button class="primary" disabled={!canSubmit || read_only} onClick={() => setSubmitting(true)}>
                Submit
              </button>
            </footer>
          </div>
          <PreviewCard preview={preview} isOutdated={preview?.text !== text} />
        </div>
        <Guide
          isSql={isSql(text)}
          tables={sources}
          onColumn={(name) => input.current && typeInto(input.current, spelledName(name, isSql(text)))}
          onSource={(source) => insert(withSource(text, source))}
          onStage={(stage) => insert(withStage(text, stage))}
        />
      </div>
      {isSubmitting && <SubmitDialog text={text} onClose={() => setSubmitting(false)} />}
    </>
  );
}
