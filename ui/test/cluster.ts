// A real cluster on loopback, and a web server's log that flows into it.
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";

/** Only a broken product exceeds this, even on a busy machine. */
export const PATIENCE_MS = 60_000;

/** Repeats `attempt` until it does not throw. */
export async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await delay(200);
    }
  }
}

export class Cluster {
  /** The working directory of all commands. */
  readonly directory = mkdtempSync(join(tmpdir(), "rs-ui-"));
  readonly environment = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("RAINSTORM_"))),
    RAINSTORM_CLUSTER: join(this.directory, "cluster"),
  };

  constructor(readonly binary: string) {
    mkdirSync(this.environment.RAINSTORM_CLUSTER, { mode: 0o700 });
  }

  /** Runs a command that must succeed, and returns its output. */
  async run(...words: string[]): Promise<string> {
    const running = promisify(execFile)(this.binary, words, { cwd: this.directory, env: this.environment, timeout: PATIENCE_MS });
    running.child.stdin?.end();
    return (await running).stdout.trim();
  }

  write(name: string, content: string): void {
    writeFileSync(join(this.directory, name), content, { mode: 0o755 });
  }

  async stop(): Promise<void> {
    await this.run("dev", "stop", "--quiet");
    rmSync(this.directory, { recursive: true });
  }
}

const PATHS = ["/", "/", "/", "/", "/search", "/search", "/search", "/cart", "/cart", "/checkout"];

/** Without `time`, the line is dated when it is sent, so that a slow append cannot make it late. */
export function logLine(path: string, time?: Date, status = 200): string {
  return `time=${time?.toISOString() ?? "NOW"} path="${path}" status=${status}\n`;
}

/** Appends requests to a stream at a steady rate, through the HTTP API of one node. */
export class Traffic {
  linesPerSecond = 100;
  /** Sent with the next batch. */
  extraLines = "";
  private isStopped = false;
  private readonly finished: Promise<void>;

  constructor(url: string, token: string) {
    this.finished = this.send(url, token);
  }

  private async send(url: string, token: string): Promise<void> {
    const pick = () => PATHS[Math.floor(Math.random() * PATHS.length)] ?? "/";
    for (let last = Date.now(); !this.isStopped; await delay(100)) {
      const now = Date.now();
      const length = Math.ceil((Math.min(now - last, 1000) * this.linesPerSecond) / 1000);
      const lines = Array.from({ length }, () => logLine(pick(), undefined, Math.random() < 0.03 ? 500 : 200));
      const extra = this.extraLines;
      last = now;
      const body = (lines.join("") + extra).replaceAll("time=NOW", `time=${new Date(now).toISOString()}`);
      const request = { method: "POST", headers: { Authorization: `Bearer ${token}` }, body };
      // An append can fail while a node is being killed. No test depends on the number of ordinary lines.
      const response = await fetch(url, { ...request, signal: AbortSignal.timeout(PATIENCE_MS) }).catch(() => undefined);
      await response?.text().catch(() => undefined);
      if (response?.ok) this.extraLines = this.extraLines.slice(extra.length);
    }
  }

  stop(): Promise<void> {
    this.isStopped = true;
    return this.finished;
  }
}
