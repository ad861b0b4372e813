// The editor of a job that serves views. Its text is a query, which can run or become a view, or statements that change the job or its rows.
import type { RefObject } from "preact";
import { useState } from "preact/hooks";

import type { ViewGraph } from "../api/views";
import { CodeInput } from "../editor/code_input";
import { useAsOwner } from "../session";
import { ChangePanel, type useChange } from "./change";
import { changeIn, createdView, isNamed, proposeName, unservedInput, viewOf, writesRows } from "./statements";

const LABELS = { label: "SQL", placeholder: "SELECT … FROM a table or a view\nor CREATE, DROP, ALTER, INSERT …", describedBy: "sql-outcome" };
const SHORTCUT = <kbd aria-hidden="true">Ctrl ↵</kbd>;

interface SqlEditorProps {
  text: string;
  graph: ViewGraph;
  inputRef: RefObject<HTMLTextAreaElement | null>;
  changes: ReturnType<typeof useChange>;
  onText: (text: string) => void;
  onRun: () => void;
  /** `view` is the last one that the change has created or replaced. */
  onChanged: (view?: string) => void;
}

export function SqlEditor({ text, graph, inputRef, changes, onText, onRun, onChanged }: SqlEditorProps) {
  const { nodes } = graph;
  const asOwner = useAsOwner();
  const [typedName, setTypedName] = useState("");
  const { change, plan, apply, dismiss } = changes;
  const isWrite = writesRows(text);
  const statements = isWrite ? text : changeIn(text);
  const unserved = statements === undefined ? unservedInput(text, nodes) : undefined;
  const proposed = proposeName(text, nodes.map((node) => node.name));
  const name = typedName.trim() || proposed;
  const replaces = nodes.some((node) => isNamed(node, name) && node.kind.endsWith("view"));
  const isBlocked = text.trim() === "" || change?.step === "applying";

  const commit = async (sent: string) => {
    const isOfQuery = sent === viewOf(text, name, replaces);
    if (!(await apply(sent))) return;
    if (inputRef.current?.value === text && (isOfQuery || sent === statements)) onText("");
    setTypedName("");
    onChanged(isOfQuery ? name : createdView(sent));
  };
  // A new view leaves the others as they are, so it needs no confirmation.
  const createView = () => asOwner?.(() => (replaces ? plan(viewOf(text, name, true)) : void commit(viewOf(text, name, false))));
  // The key that runs a query must not change the job unasked, so it shows a plan first.
  const showPlan = () => asOwner?.(() => plan(statements ?? viewOf(text, name, replaces)));
  const send = isWrite ? () => asOwner?.(() => void commit(text)) : showPlan;
  const run = () => {
    dismiss();
    onRun();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Enter" || isBlocked) return;
    if (event.target instanceof HTMLInputElement) createView();
    else if (event.ctrlKey || event.metaKey) (statements !== undefined || unserved ? send : run)();
  };
  const edit = (changed: string) => {
    dismiss();
    onText(changed);
  };
  const sources = nodes.map(({ name, columns = [] }) => ({ name, aliases: [], columns: columns.map(({ name, kind }) => ({ name, type: kind })) }));
  const refusal = !asOwner && (statements !== undefined || unserved) && "This login cannot change the job.";
  return (
    <div class="card editor sql-editor" onKeyDown={onKeyDown}>
      <CodeInput {...LABELS} text={text} underlined={[]} sources={sources} inputRef={inputRef} onChange={edit} />
      <footer class="tools">
        <span class="muted">{refusal || (unserved && `The job does not keep the rows of ${unserved}, so this query needs a view.`)}</span>
        {statements === undefined && asOwner && (
          <span class="joined">
            <input aria-label="Name of the view" placeholder={proposed} value={typedName} onInput={(event) => setTypedName(event.currentTarget.value)} />
            <button class={unserved ? "primary" : ""} disabled={isBlocked} onClick={createView}>
              {replaces ? "Replace view" : "Create view"}
            </button>
          </span>
        )}
        {statements === undefined ? (
          <button class={unserved ? "" : "primary"} disabled={isBlocked} onClick={run}>
            Run {!unserved && SHORTCUT}
          </button>
        ) : (
          <button class={change?.step === "planned" ? "" : "primary"} disabled={isBlocked || !asOwner} onClick={send}>
            {isWrite ? "Write rows" : "Show plan"} {SHORTCUT}
          </button>
        )}
      </footer>
      <div id="sql-outcome">
        {change && <ChangePanel change={change} graph={graph} typed={statements} onApply={(sent) => void commit(sent)} onCancel={dismiss} />}
      </div>
    </div>
  );
}
