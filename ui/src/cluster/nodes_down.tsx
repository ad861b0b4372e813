import { route } from "../api/client";
import type { ClusterNode } from "../api/cluster";
import { useJson } from "../api/poll";
import { Notice } from "../components/notice";
import { compare } from "../components/table";
import { moment } from "../format";
import { href } from "../router";

/** A name can belong to several identities over time. Returns the live one of each name, or else the latest. */
export function currentNodes(nodes: ClusterNode[]): ClusterNode[] {
  const isUp = (node: ClusterNode) => Number(node.state === "alive" || node.state === "suspect");
  const oldestFirst = [...nodes].sort((a, b) => isUp(a) - isUp(b) || compare(a.updated, b.updated));
  return [...new Map(oldestFirst.map((node) => [node.name, node])).values()].sort((a, b) => compare(a.name, b.name));
}

/** A job recovers from the loss of a node within seconds, so its own state would not show that loss. */
export function NodesDown() {
  const nodes = useJson<{ nodes: ClusterNode[] }>(route`/nodes`, 2000).data?.nodes ?? [];
  const down = currentNodes(nodes).filter(({ state }) => state === "failed");
  if (down.length === 0) return null;
  return (
    <section aria-label="Nodes that are down">
      <Notice tone="warning">
        {down.map(({ name, updated }) => `Node ${name} has been down since ${moment(updated)}. `)}
        Tasks move to the other nodes. <a href={href("cluster")}>See the cluster</a>.
      </Notice>
    </section>
  );
}
