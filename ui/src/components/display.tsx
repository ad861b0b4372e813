// Small elements that several views share.
import type { ComponentChildren } from "preact";

import { percent } from "../format";
import type { Tone } from "./notice";

const STATE_TONES: Record<string, Tone> = {
  alive: "ok",
  running: "ok",
  refuted: "ok",
  current: "ok",
  reading: "ok",
  filling: "info",
  starting: "info",
  draining: "info",
  finished: "info",
  waiting: "warning",
  suspect: "warning",
  suspected: "warning",
  behind: "warning",
  stale: "warning",
  down: "error",
  failed: "error",
};

export const stateName = (state: string) => (state === "CANCELED" ? "stopped" : state.toLowerCase());

/** The state of a job, a task, a node, a view, a source or a sink. */
export function StateBadge({ state, tone }: { state: string; tone?: Tone }) {
  const name = stateName(state);
  return <span class={`badge state ${tone ?? STATE_TONES[name] ?? ""}`}>{name}</span>;
}

export function Meter({ fraction, tone = "info" }: { fraction: number; tone?: Tone }) {
  return (
    <span class="meter">
      <span class="bar">
        <span class={tone} style={{ width: percent(Math.min(fraction, 1)) }} />
      </span>
      <span class="meter-value">{percent(fraction)}</span>
    </span>
  );
}

interface CardProps {
  title: string;
  note?: ComponentChildren;
  tools?: ComponentChildren;
  children: ComponentChildren;
}

export function Card({ title, note, tools, children }: CardProps) {
  return (
    <section class="card" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span class="muted">{note}</span>
        {tools && <div class="tools">{tools}</div>}
      </header>
      {children}
    </section>
  );
}

export function Facts({ facts }: { facts: [name: string, value: ComponentChildren][] }) {
  return (
    <dl class="facts">
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Filter({ label, value, onChange }: { label: string; value: string; onChange: (value: string) => void }) {
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      spellcheck={false}
      value={value}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  );
}

/** True if `text` contains every word of the filter, in any case. */
export function matches(filter: string, text: string): boolean {
  const lower = text.toLowerCase();
  return filter.toLowerCase().split(" ").every((word) => lower.includes(word));
}

export function PauseButton({ paused, onChange }: { paused: boolean; onChange: (paused: boolean) => void }) {
  return (
    <button aria-pressed={paused} onClick={() => onChange(!paused)}>
      {paused ? "Paused" : "Pause"}
    </button>
  );
}
