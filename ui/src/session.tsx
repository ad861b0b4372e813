// Signing in. `rainstorm ui` opens the page with a one-time code in the fragment; a form for a token is the fallback.
import { type ComponentChildren, createContext } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";

import { ApiError, asApiError, get, post, route, token, tokenEvents } from "./api/client";
import type { Identity } from "./api/cluster";
import { ErrorNotice } from "./components/notice";

const SessionContext = createContext<Identity>({ name: "", read_only: true });
export const useSession = () => useContext(SessionContext);

const LOGIN_PREFIX = "#login=";
const REJECTED = new ApiError(401, { detail: "The node does not accept the token. It is wrong, was revoked or has expired." });
// A node that has just started refuses named tokens until another node has confirmed them.
const RETRY_MS = 2000;
const MOST_REJECTIONS = 15;

interface SignInState {
  identity?: Identity;
  error?: ApiError;
  /** The node had accepted the token before it refused it. */
  wasIn?: boolean;
}

export function signOut(): void {
  sessionStorage.clear();
  location.reload();
}

async function redeemLoginCode(): Promise<void> {
  if (!location.hash.startsWith(LOGIN_PREFIX)) return;
  const code = location.hash.slice(LOGIN_PREFIX.length);
  history.replaceState(null, "", "#/");
  try {
    token.set((await post<{ token: string }>(route`/login`, { code })).token);
  } catch (error) {
    if (!token.get()) throw error;
  }
}

async function signIn(): Promise<SignInState> {
  try {
    await redeemLoginCode();
    if (!token.get()) return {};
    const identity = await get<Identity>(route`/whoami`).catch((error: unknown) => {
      throw asApiError(error).status === 401 ? REJECTED : error;
    });
    if (!identity.append_to) return { identity };
    token.clear();
    throw new ApiError(403, { detail: `This token can only append to the stream ${identity.append_to}.` });
  } catch (error) {
    return { error: asApiError(error) };
  }
}

function SignInForm({ error, onToken }: { error?: ApiError; onToken: (secret: string) => void }) {
  const [secret, setSecret] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    onToken(secret.trim());
  };
  return (
    <main class="sign-in">
      <form class="card" onSubmit={submit}>
        <img src="ui/icon.svg" width="40" height="40" alt="" />
        <h1>Sign in to RainStorm</h1>
        <p class="muted">
          Run <code>rainstorm ui</code> in a terminal, or paste a token from <code>rainstorm token create</code>.
        </p>
        <ErrorNotice error={error} />
        <label class="field">
          Token
          <input
            type="password"
            required
            autofocus
            autocomplete="off"
            pattern="\s*[!-~]+\s*"
            value={secret}
            onInput={(event) => setSecret(event.currentTarget.value)}
          />
        </label>
        <button class="primary">Sign in</button>
      </form>
    </main>
  );
}

/** Shows its children while the node accepts the token, and the sign-in form otherwise. */
export function Session({ children }: { children: ComponentChildren }) {
  const [state, setState] = useState<SignInState>();

  useEffect(() => {
    void signIn().then(setState);
    addEventListener("hashchange", () => {
      if (location.hash.startsWith(LOGIN_PREFIX)) void signIn().then(setState);
    });
    tokenEvents.addEventListener("rejected", () => setState((before) => ({ error: REJECTED, wasIn: !!before?.identity || before?.wasIn })));
  }, []);

  // A token that has worked is tried again for a while, and any token for as long as the node does not respond.
  const isAway = state?.error?.status === 0;
  const isRejected = state?.error === REJECTED;
  const wasIn = state?.wasIn;
  useEffect(() => {
    if (isRejected && !wasIn) token.clear();
    if (!isAway && !(isRejected && wasIn)) return;
    let rejections = 0;
    const timer = setInterval(() => {
      if (isRejected && ++rejections > MOST_REJECTIONS) token.clear();
      if (token.get()) void signIn().then((next) => next.identity && setState(next));
    }, RETRY_MS);
    return () => clearInterval(timer);
  }, [isAway, isRejected, wasIn]);

  if (!state) return null;
  if (state.identity) return <SessionContext.Provider value={state.identity}>{children}</SessionContext.Provider>;
  const tryToken = (secret: string) => {
    token.set(secret);
    void signIn().then(setState);
  };
  return <SignInForm error={state.error} onToken={tryToken} />;
}
