import { useEffect, useRef, useState } from "preact/hooks";

import { type ApiError, asApiError, get } from "./client";

export interface Polled<T> {
  /** The last successful response. It is kept when a later request fails. */
  data?: T;
  /** Why the last request failed. */
  error?: ApiError;
}

type Load<T> = (signal: AbortSignal, previous: T | undefined) => Promise<T>;

/**
 * Calls `load` now, and again `intervalMs` after each response, so that a slow node never has a queue of requests.
 * A new `key` discards the data. Without an interval, polling pauses once it has data. Hidden tabs do not poll.
 * A new `version` keeps the data, and loads at once.
 */
export function usePoll<T>(key: string, intervalMs: number | undefined, load: Load<T>, version = 0): Polled<T> {
  const [state, setState] = useState<Polled<T> & { key: string }>({ key });
  const current = state.key === key ? state : {};
  const latest = useRef<{ load: Load<T>; data?: T }>({ load });
  latest.current = { load, data: (current as Polled<T>).data };

  useEffect(() => {
    const controller = new AbortController();
    let timer: number | undefined;
    let isLoading = false;

    async function poll() {
      if (isLoading || (intervalMs === undefined && latest.current.data !== undefined)) return;
      clearTimeout(timer);
      isLoading = true;
      const { load, data } = latest.current;
      const next: Polled<T> = await load(controller.signal, data).then(
        (fresh) => ({ data: fresh }),
        (error: unknown) => ({ data, error: asApiError(error) }),
      );
      isLoading = false;
      if (controller.signal.aborted) return;
      setState({ key, ...next });
      if (intervalMs !== undefined) timer = window.setTimeout(pollIfVisible, intervalMs);
    }
    function pollIfVisible() {
      if (!document.hidden) void poll();
    }

    void poll();
    document.addEventListener("visibilitychange", pollIfVisible, { signal: controller.signal });
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [key, intervalMs, version]);

  return current;
}

export function useJson<T>(path: string, intervalMs: number | undefined): Polled<T> {
  return usePoll(path, intervalMs, (signal) => get<T>(path, signal));
}
