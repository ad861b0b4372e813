// The advice of a diagnosis names commands, since a terminal shows it too. The page has a button or a link for most.
import type { Job } from "../api/jobs";
import { Message } from "../components/notice";
import { href } from "../router";
import type { Action } from "./actions";

export type AdvicePart = string | { label: string; action: Action } | { label: string; path: string[] };

const COMMAND = /(rainstorm (?:resume|logs|jobs|dlq ls) j\d+|rainstorm rescale j\d+ \d+ \d+|rainstorm (?:node ls|status|fs du))/;

/** Without `mayAct`, the commands that change the job stay as they are. */
export function adviceParts(text: string, job: string, mayAct: boolean): AdvicePart[] {
  return text.split(COMMAND).map((part, i) => {
    const [, verb, , stage, tasks] = part.split(" ");
    if (i % 2 === 0) return part;
    if (verb === "logs" || verb === "jobs") return { label: "the Failures tab", path: ["jobs", job, "failures"] };
    if (verb === "dlq") return { label: "the Late rows tab", path: ["jobs", job, "late"] };
    if (verb !== "resume" && verb !== "rescale") return { label: "the Cluster page", path: ["cluster"] };
    if (!mayAct) return `\`${part}\``;
    return verb === "resume" ? { label: "Resume…", action: "resume" } : { label: `Rescale stage ${stage} to ${tasks}…`, action: "rescale" };
  });
}

export function Advice({ job, text, onAction }: { job: Job; text: string; onAction?: (action: Action) => void }) {
  const parts = adviceParts(text, job.job, onAction !== undefined);
  return (
    <>
      {parts.map((part, i) => {
        if (typeof part === "string") return <Message key={i} text={part} continues={i > 0} />;
        if ("path" in part) return <a key={i} href={href(...part.path)}>{part.label}</a>;
        return <button key={i} onClick={() => onAction?.(part.action)}>{part.label}</button>;
      })}
    </>
  );
}
