// The SQL behind a named job. The command that submits it keeps it in a file of the cluster (docs/internals/formats/job.md).
import { asApiError, getLines, route } from "../api/client";
import type { Job } from "../api/jobs";
import { usePoll } from "../api/poll";

export interface NamedQuery {
  query: string;
  /** The beginning of the text of the job that the query was compiled to. */
  text: string;
}

// A shorter text is whole. The command cuts a longer one at 4,088 bytes, perhaps within a character.
const CUT_TEXT_BYTES = 4080;

/** The file also has the queries of earlier jobs with the same name. */
export function queryBehind(text: string, entries: NamedQuery[]): string | undefined {
  const isCut = (part: string) => new TextEncoder().encode(part).length > CUT_TEXT_BYTES;
  const matches = (part: string) => (isCut(part) ? text.startsWith(part.replace(/\uFFFD+$/, "")) : text === part);
  return entries.filter((entry) => matches(entry.text)).pop()?.query;
}

async function loadQueries(name: string, signal: AbortSignal): Promise<NamedQuery[]> {
  try {
    return await getLines<NamedQuery>(route`/files/${`.jobs/queries/${name}`}/content`, signal);
  } catch (error) {
    if (asApiError(error).status === 404) return [];
    throw error;
  }
}

export function useQuery({ name, text, changing }: Job, hasCluster: boolean): string | undefined {
  const load = (signal: AbortSignal) => (name && hasCluster ? loadQueries(name, signal) : Promise.resolve([]));
  return queryBehind(text, usePoll(JSON.stringify([name, text, changing]), undefined, load).data ?? []);
}
