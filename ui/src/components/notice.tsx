import type { ComponentChildren } from "preact";

import { type ApiError, isBusy, type Problem } from "../api/client";
import type { Polled } from "../api/poll";
import { sentence } from "../format";
import { Icon } from "./icon";

export type Tone = "ok" | "info" | "warning" | "error";

export function Notice({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`}>
      <Icon name={tone} />
      <div>{children}</div>
    </div>
  );
}

/** A message of the node, with a final command and the parts between backticks set as code. */
export function Message({ text, continues }: { text: string; continues?: boolean }) {
  const parts = (continues ? text : sentence(text)).replace(/(^|: )(rainstorm [^`,;]+)$/, "$1`$2`").split(/`([^`\n]+)`/);
  return <>{parts.map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</>;
}

export function ProblemNotice({ problem, tone = "error" }: { problem: Problem; tone?: Tone }) {
  const details = Object.entries(problem.details ?? {}).filter(([, value]) => value !== "");
  return (
    <Notice tone={tone}>
      <p role="alert">
        <Message text={problem.detail} /> {problem.code && <span class="error-code">{problem.code}</span>}
      </p>
      {details.map(([name, value]) => (
        <p key={name} class="notice-detail">
          <b>{name}</b> {name === "next" ? <Message text={value} /> : value}
        </p>
      ))}
    </Notice>
  );
}

export function ErrorNotice({ error }: { error?: ApiError }) {
  return error ? <ProblemNotice problem={error.problem} /> : null;
}

export function Warnings({ warnings = [] }: { warnings?: string[] }) {
  return (
    <>
      {warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          <Message text={warning} />
        </Notice>
      ))}
    </>
  );
}

export function Empty({ children }: { children: ComponentChildren }) {
  return <div class="empty">{children}</div>;
}

/** Shows polled data. If the last request failed, the error appears above the older data. */
export function Loaded<T>({ from, children }: { from: Polled<T>; children: (data: T) => ComponentChildren }) {
  const { data, error } = from;
  // The frame of the page reports a lost connection once for all views.
  const isReported = error !== undefined && error.status !== 0 && !isBusy(error);
  if (data === undefined) {
    if (isReported) return <ErrorNotice error={error} />;
    return <div class="empty loading">{error?.status === 0 ? "No response." : "Loading…"}</div>;
  }
  return (
    <>
      {isReported && <ProblemNotice tone="warning" problem={error.problem} />}
      {children(data)}
    </>
  );
}
