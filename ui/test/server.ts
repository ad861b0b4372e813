// A server of views in one process, with a state and a page.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { eventually } from "./cluster";

export class Server {
  /** The read-only link of the page. */
  link = "";
  /** The URL for clients of PostgreSQL, with the owner's password. */
  url = "";
  private child?: ChildProcess;

  /** `name` is that of the state, which is in `directory`. */
  constructor(
    private readonly binary: string,
    private readonly directory: string,
    private readonly name: string,
    private readonly script: string,
  ) {}

  get readPassword(): string {
    return readFileSync(join(this.directory, this.name, "views/read-password"), "utf8").trim();
  }

  async start(): Promise<void> {
    const words = ["sql", "--state", `./${this.name}`, "--listen", "0", "--ui", this.script];
    // Without a display or BROWSER, the command prints the link.
    const child = spawn(this.binary, words, { cwd: this.directory, env: { PATH: process.env.PATH }, stdio: ["ignore", "ignore", "pipe"] });
    this.child = child;
    process.once("exit", () => child.kill("SIGKILL"));
    let printed = "";
    child.stderr.on("data", (chunk: Buffer) => (printed += chunk.toString()));
    const find = (pattern: RegExp) => eventually(() => Promise.resolve(pattern.exec(printed)?.[0] ?? assert.fail(printed)));
    this.link = await find(/http:\S+(?=\s)/);
    this.url = await find(/postgresql:\S+(?=\s)/);
  }

  async kill(): Promise<void> {
    if (this.child?.kill("SIGKILL")) await once(this.child, "exit");
  }
}
