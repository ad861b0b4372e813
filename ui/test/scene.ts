// What the steps of the browser test share: three nodes, a live job, and the page of the first node.
import type { Browser, Page } from "playwright-core";

import { launchChromium, openPage } from "./browser";
import { Cluster, Traffic } from "./cluster";

// The program stands for a lookup in a slow service. Each task handles at most 250 lines a second.
const GEOIP = `#!/bin/sh
exec awk '{ print } END { system("sleep " NR / 250) }'
`;

const JOB =
  "stream:web | 1-2x ./geoip | parse logfmt | by path | window 2s on time delay=1s" +
  " | 2x stats requests=count(), errors=count_if(status >= 500) > stream:traffic";

export interface Scene {
  cluster: Cluster;
  traffic: Traffic;
  browser: Browser;
  /** The one-time link that opened `page`. */
  link: string;
  page: Page;
  faults: string[];
}

export interface Context extends Scene {
  /** Saves a screenshot if the test was asked for them. */
  shoot: (name: string, page?: Page) => Promise<void>;
}

/** Sets the scene up, calls `play`, and ends every process, also after a failure or a signal. */
export async function withScene(binary: string, play: (scene: Scene) => Promise<void>): Promise<void> {
  const cluster = new Cluster(binary);
  const interrupted = new Promise<never>((_, reject) => {
    for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => reject(new Error(signal)));
  });
  let browser: Browser | undefined, traffic: Traffic | undefined;
  const setUpAndPlay = async () => {
    browser = await launchChromium();
    await cluster.run("dev", "cluster", "3", "--detach");
    await cluster.run("stream", "create", "web", "--keep", "2h");
    const link = await cluster.run("ui", "--print", "--node", "n1");
    traffic = new Traffic(new URL("/api/v1/streams/web", link).href, await cluster.run("token", "create", "-q", "web-server"));
    cluster.write("geoip", GEOIP);
    await cluster.run("submit", "--detach", "--name", "traffic", "--on-error", "quarantine", "--autoscale", "10-50", JOB);
    const faults: string[] = [];
    await play({ cluster, traffic, browser, link, page: await openPage(browser, link, faults), faults });
  };
  try {
    await Promise.race([setUpAndPlay(), interrupted]);
  } finally {
    await Promise.all([traffic?.stop(), browser?.close(), cluster.stop()]);
  }
}
