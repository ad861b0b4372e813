// Signing in. `rainstorm ui` opens the page with a one-time code in the fragment; a form for a token is the fallback.
import { type ComponentChildren, createContext } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";

import { ApiError, asApiError, call, get, post, route, token, tokenEvents } from "./api/client";
import type { Identity } from "./api/cluster";
import { Confirm } from "./components/dialog";
import { ErrorNotice } from "./components/notice";

const SessionContext = createContext<Identity>({ name: "", read_only: true });
export const useSession = () => useContext(SessionContext);

/** Runs an action that needs the owner's login, after asking for the password if the session is read-only. */
type AsOwner = (action?: () => void) => void;

const OwnerContext = createContext<AsOwner | undefined>(undefined);
/** Returns nothing if this session cannot become the owner's. */
export const useAsOwner = () => useContext(OwnerContext);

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
    if (!identity.append_to) return { identity: identity.views_of ? { ...identity, read_only: true } : identity };
    token.clear();
    throw new ApiError(403, { detail: `This token can only append to the stream ${identity.append_to}.` });
  } catch (error) {
    return { error: asApiError(error) };
  }
}

/** People paste the whole URL that the server printed as readily as the password in it. */
const secretIn = (typed: string) => /postgres(?:ql)?:\/\/[^:@/]*:([^@]+)@/.exec(typed)?.[1] ?? typed.trim();

function SecretField({ label, value, onChange }: { label: string; value: string; onChange: (value: string) => void }) {
  return (
    <label class="field">
      {label}
      <input
        type="password"
        required
        autofocus
        autocomplete="off"
        pattern="\s*[!-~]+\s*"
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </label>
  );
}

function OwnerDialog({ onSignedIn, onClose }: { onSignedIn: (identity: Identity) => void; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  // A wrong password must not cost the session its read-only token.
  const check = async () => {
    const secret = secretIn(typed);
    const identity = await call<Identity>(route`/whoami`, { secret }).catch((error: unknown) => {
      throw asApiError(error).status === 401 ? new ApiError(401, { detail: "This is not the owner's password." }) : error;
    });
    if (identity.read_only) throw new ApiError(403, { detail: "This password can only read. Use the one in the URL." });
    token.set(secret);
    onSignedIn(identity);
  };
  return (
    <Confirm title="Sign in to edit" action="Sign in" onConfirm={check} onClose={onClose}>
      <p>
        The link of this page can only read. Paste the <code>postgresql://</code> URL that the server printed at its start, or the password in it.
      </p>
      <SecretField label="URL or password" value={typed} onChange={setTyped} />
    </Confirm>
  );
}

function SignedIn({ identity, onOwner, children }: { identity: Identity; onOwner: (owner: Identity) => void; children: ComponentChildren }) {
  const [waiting, setWaiting] = useState<{ action?: () => void }>();
  const asOwner: AsOwner = (action) => (identity.read_only ? setWaiting({ action }) : action?.());
  const resume = (owner: Identity) => {
    onOwner(owner);
    waiting?.action?.();
  };
  return (
    <SessionContext.Provider value={identity}>
      <OwnerContext.Provider value={!identity.read_only || identity.has_owner ? asOwner : undefined}>{children}</OwnerContext.Provider>
      {waiting && <OwnerDialog onSignedIn={resume} onClose={() => setWaiting(undefined)} />}
    </SessionContext.Provider>
  );
}

function SignInForm({ error, onToken }: { error?: ApiError; onToken: (secret: string) => void }) {
  const [secret, setSecret] = useState("");
  const submit = (event: Event) => {
    event.preventDefault();
    onToken(secretIn(secret));
  };
  return (
    <main class="sign-in">
      <form class="card" onSubmit={submit}>
        <img src="ui/icon.svg" width="40" height="40" alt="" />
        <h1>Sign in to RainStorm</h1>
        <p class="muted">
          For a server in one process, paste a password that it printed at its start. For a cluster, run <code>rainstorm ui</code>, or
          paste a token from <code>rainstorm token create</code>.
        </p>
        <ErrorNotice error={error} />
        <SecretField label="Token or password" value={secret} onChange={setSecret} />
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
  if (state.identity) {
    return (
      <SignedIn identity={state.identity} onOwner={(identity) => setState({ identity })}>
        {children}
      </SignedIn>
    );
  }
  const tryToken = (secret: string) => {
    token.set(secret);
    void signIn().then(setState);
  };
  return <SignInForm error={state.error} onToken={tryToken} />;
}
