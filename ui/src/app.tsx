// The frame of the page: the navigation, the state of the connection, and the view that the URL names.
import { useCallback, useEffect, useErrorBoundary, useRef, useState } from "preact/hooks";

import { isNodeResponding } from "./api/client";
import { usePoll } from "./api/poll";
import { ClusterView } from "./cluster/cluster_view";
import { NodesDown } from "./cluster/nodes_down";
import { Icon } from "./components/icon";
import { Notice } from "./components/notice";
import { Dashboards } from "./dashboards/dashboards";
import { EditorView } from "./editor/editor_view";
import { clock } from "./format";
import { JobList } from "./job/job_list";
import { JobView } from "./job/job_view";
import { href, useSegments } from "./router";
import { signOut, useAsOwner, useSession } from "./session";
import { ShortcutsDialog, useShortcuts } from "./shortcuts";
import { toggleTheme } from "./theme";

const SECTIONS = { jobs: "Jobs", cluster: "Cluster", new: "New job" };
// The id of the job of `run --ui`.
const SINGLE_JOB = "j1";

function TopBar({ section, onHelp }: { section: string; onHelp: () => void }) {
  const { name, node, read_only, single_job, views_of } = useSession();
  const asOwner = useAsOwner();
  // The API calls the node's own token "token", and a caller at its socket "user".
  const user = name === "token" || name === "user" ? "" : `${name} at `;
  const place = single_job ? "one process" : `${user}node ${node ?? ""}`;
  return (
    <header class="top-bar">
      <a class="brand" href={href()} aria-label="RainStorm">
        <img src="ui/icon.svg" width="24" height="24" alt="" />
        <span class="optional">RainStorm</span>
      </a>
      {!single_job && !views_of && (
        <nav aria-label="Sections">
          {Object.entries(SECTIONS).map(([path, title]) => (
            <a key={path} href={href(path)} aria-current={path === section ? "page" : undefined}>
              {title}
            </a>
          ))}
        </nav>
      )}
      <div class="tools">
        <span class="muted optional">{place} · times in UTC</span>
        {read_only && !single_job && <span class="badge">read-only</span>}
        {read_only && asOwner && (
          <button class="sign-in-button" onClick={() => asOwner()}>
            Sign in to edit
          </button>
        )}
        <a class="help" href="manual/index.html" target="_blank" rel="noreferrer">
          Help
        </a>
        <button class="plain optional" aria-label="Keyboard shortcuts" title="Keyboard shortcuts" onClick={onHelp}>
          <Icon name="keyboard" />
        </button>
        <button class="plain" aria-label="Dark or light" title="Dark or light" onClick={toggleTheme}>
          <Icon name="theme" />
        </button>
        {!(single_job && read_only) && (
          <button class="plain" aria-label="Sign out" title="Sign out" onClick={signOut}>
            <Icon name="exit" />
          </button>
        )}
      </div>
    </header>
  );
}

function ConnectionNotice() {
  const { node, single_job, has_owner } = useSession();
  const { data } = usePoll<{ lostAt?: number }>("health", 2000, async (_, previous) => {
    const now = Date.now() / 1000;
    return (await isNodeResponding()) ? {} : { lostAt: previous?.lostAt ?? now };
  });
  const lostAt = data?.lostAt;
  if (lostAt === undefined) return null;
  return (
    <div role="status" class="connection">
      {has_owner ? (
        <Notice tone="warning">The server has not responded since {clock(lostAt)}. The page resumes when it is back.</Notice>
      ) : single_job ? (
        <Notice tone="info">The run has ended. The page shows its last state.</Notice>
      ) : (
        <Notice tone="error">
          <p>
            Node {node} has not responded since {clock(lostAt)}, so this page is out of date. It keeps trying.
          </p>
          <p class="notice-detail">
            To use another node, run <code>rainstorm ui --node NAME</code>.
          </p>
        </Notice>
      )}
    </div>
  );
}

function View({ section, id, tab, item }: { section: string; id?: string; tab?: string; item?: string }) {
  const { single_job, views_of } = useSession();
  const [failure] = useErrorBoundary() as [unknown, unknown];
  if (failure) {
    const cause = failure instanceof Error ? failure.message : "unknown error";
    return <Notice tone="error">This view failed ({cause}). Reload the page, since the node may have been upgraded.</Notice>;
  }
  if (views_of) {
    return (
      <>
        <h1>{id ?? views_of}</h1>
        <Dashboards job={id ?? views_of} name={item} />
      </>
    );
  }
  if (single_job) return <JobView id={SINGLE_JOB} tab={tab} item={item} />;
  if (section === "cluster") return <ClusterView />;
  if (section === "new") return <EditorView />;
  return (
    <>
      <NodesDown />
      {id === undefined ? <JobList /> : <JobView id={id} tab={tab} item={item} />}
    </>
  );
}

export function App() {
  const [section = "jobs", id, tab, item] = useSegments();
  const { single_job } = useSession();
  const [showsHelp, setShowsHelp] = useState(false);
  const showHelp = useCallback(() => setShowsHelp(true), []);
  const main = useRef<HTMLElement>(null);
  useShortcuts(showHelp);
  // A link that the new view has replaced would otherwise leave the focus at the top of the page.
  useEffect(() => {
    if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true });
  }, [section, id]);
  return (
    <>
      <TopBar section={section} onHelp={showHelp} />
      <main ref={main} tabIndex={-1}>
        <ConnectionNotice />
        <View key={single_job ? "" : `${section}/${id ?? ""}`} section={section} id={id} tab={tab} item={item} />
      </main>
      {showsHelp && <ShortcutsDialog onClose={() => setShowsHelp(false)} />}
    </>
  );
}
