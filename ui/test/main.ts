// The program behind test/product/page.
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";

import * as acting from "./acting";
import { chart, see, visit } from "./browser";
import { completesColumnsAndPreviewsAnAggregate } from "./editing";
import { readsAndSearchesTheManual } from "./manual";
import { type Scene, withScene } from "./scene";
import * as serving from "./serving";
import * as watching from "./watching";

// The steps run in this order, on one cluster.
const STEPS = [
  acting.signsInWithTheLink,
  watching.showsTheGraphAndTheHistory,
  readsAndSearchesTheManual,
  watching.showsRowsAsText,
  watching.marksTheBottleneckAndExplainsScaling,
  acting.writesPreviewsAndSubmitsAJob,
  acting.rescalesStopsAndResumesAfterConfirmation,
  acting.submitsAJobFileWithAJoinAndDrainsIt,
  acting.signsInOverHttps,
  acting.honoursAReadOnlyToken,
  acting.worksWithTheKeyboardInDarkAndNarrow,
  acting.writesPreviewsAndSubmitsSql,
  completesColumnsAndPreviewsAnAggregate,
  watching.showsTheCurrentRowsOfAChangingResult,
  serving.servesViewsAndADashboardOnTheCluster,
  acting.checksColumnsAndExplainsACrash,
  watching.staysResponsiveWithAThousandTasks,
  watching.showsAKilledNode,
  watching.reportsTheLossOfItsOwnNode,
  watching.showsARunInOneProcess,
  serving.chartsAQueryAndSurvivesAKill,
  serving.showsAndChangesThirtyViews,
];

const { values: options } = parseArgs({
  options: { binary: { type: "string" }, screenshots: { type: "string" }, readme: { type: "boolean" }, only: { type: "string" } },
});

async function test(scene: Scene): Promise<void> {
  const shoot = async (name: string, page = scene.page) => {
    if (options.screenshots) await page.screenshot({ path: join(options.screenshots, `${name}.png`), fullPage: true });
  };
  for (const step of STEPS.filter(({ name }) => new RegExp(options.only ?? "").test(name))) {
    const start = Date.now();
    try {
      await step({ ...scene, shoot });
      assert.deepEqual(scene.faults, []);
    } catch (error) {
      console.log(`FAILED ${step.name}\n${scene.faults.join("\n")}\nThe page shows:\n${await scene.page.innerText("body")}`);
      await shoot("failure");
      throw error;
    }
    console.log(`ok     ${step.name}  ${((Date.now() - start) / 1000).toFixed(1)} s`);
  }
}

// The traffic grows for 45 s, beyond the point at which the program becomes the bottleneck.
async function photograph({ page, traffic }: Scene): Promise<void> {
  await see(page, "traffic");
  await visit(page, "jobs/traffic");
  for (let second = 0; second < 45; second++) {
    traffic.linesPerSecond = 120 + 300 / (1 + Math.exp((27 - second) / 5));
    await delay(1000);
  }
  await see(page.locator(".graph"), "Bottleneck");
  await see(chart(page, "Throughput").locator("b").first(), /^[1-9]/);
  await page.screenshot({ path: "docs/ui.png" });
}

await withScene(resolve(options.binary ?? "build/release/rainstorm"), options.readme ? photograph : test);
