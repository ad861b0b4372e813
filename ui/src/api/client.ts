// Requests to the node that served the page. This is the only file that calls fetch or handles the token.

const TOKEN_KEY = "rainstorm.token";
// A node fails an operation after 15 s without progress, so a longer silence means that the node itself is gone.
const TIMEOUT_MS = 25_000;
const HEALTH_TIMEOUT_MS = 5000;

export interface Problem {
  detail: string;
  code?: string;
  details?: Record<string, string>;
}

export class ApiError extends Error {
  /** `status` is the HTTP status, or 0 if the node did not respond. */
  constructor(
    readonly status: number,
    readonly problem: Problem,
  ) {
    super(problem.detail);
  }
}

/** True if the node has too many requests of this kind, so that a later one will succeed. */
export const isBusy = (error?: ApiError) => error?.status === 429;

export function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError(0, { detail: "The node does not respond." });
}

// sessionStorage is private to this tab and this origin. A cookie would also be sent to other ports of the host.
export const token = {
  get: () => sessionStorage.getItem(TOKEN_KEY),
  set: (value: string) => sessionStorage.setItem(TOKEN_KEY, value),
  clear: () => sessionStorage.removeItem(TOKEN_KEY),
};

/** Dispatches "rejected" when the node no longer accepts the token. */
export const tokenEvents = new EventTarget();

/** A template tag that percent-encodes its values, and puts the API's prefix first. */
export function route(parts: TemplateStringsArray, ...values: (string | number)[]): string {
  return `api/v1${String.raw(parts, ...values.map(encodeURIComponent))}`;
}

async function problemOf(response: Response): Promise<Problem> {
  if (response.headers.get("Content-Type")?.includes("problem+json")) return (await response.json()) as Problem;
  return { detail: `The node responded with HTTP status ${response.status}.` };
}

interface Request {
  method?: "PUT" | "DELETE";
  body?: object;
  signal?: AbortSignal;
  /** The response may take minutes. */
  isSlow?: boolean;
  /** Replaces the token of the session. */
  secret?: string;
}

async function send<T>(path: string, request: Request, read: (response: Response) => Promise<T>): Promise<T> {
  const { method, body, signal, isSlow, secret = token.get() } = request;
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = isSlow ? undefined : setTimeout(abort, TIMEOUT_MS);
  signal?.addEventListener("abort", abort);
  try {
    signal?.throwIfAborted();
    const response = await fetch(path, {
      method: method ?? (body ? "POST" : "GET"),
      headers: { ...(secret && { Authorization: `Bearer ${secret}` }), ...(body && { "Content-Type": "application/json" }) },
      body: body && JSON.stringify(body),
      cache: "no-store",
      signal: controller.signal,
    });
    if (response.ok) return await read(response);
    throw new ApiError(response.status, await problemOf(response));
  } catch (error) {
    const isRejected = error instanceof ApiError && error.status === 401 && path !== route`/login`;
    if (isRejected && secret === token.get()) tokenEvents.dispatchEvent(new Event("rejected"));
    throw asApiError(error);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}

export function call<T>(path: string, request: Request): Promise<T> {
  return send(path, request, (response) => response.json() as Promise<T>);
}

export const get = <T>(path: string, signal?: AbortSignal) => call<T>(path, { signal });
export const post = <T>(path: string, body: object, signal?: AbortSignal) => call<T>(path, { body, signal });
export const postForFile = (path: string, body: object) => send(path, { body, isSlow: true }, (response) => response.blob());

/** True if the node responds promptly. Other requests may take long because they wait for other nodes. */
export function isNodeResponding(): Promise<boolean> {
  return send("healthz", { signal: AbortSignal.timeout(HEALTH_TIMEOUT_MS) }, (response) => response.text()).then(
    () => true,
    () => false,
  );
}

/** Reads a response in JSON Lines. */
export function getLines<T>(path: string, signal?: AbortSignal): Promise<T[]> {
  return send(path, { signal }, async (response) => {
    const lines = (await response.text()).split("\n");
    return lines.filter(Boolean).map((line) => JSON.parse(line) as T);
  });
}
