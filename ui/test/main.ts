// The program behind test/product/page.
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import * as alerting from "./alerting";
import * as acting from "./acting";
import { completesColumnsAndPreviewsAnAggregate } from "./editing";
import { readsAndSearchesTheManual } from "./manual";
import { photograph } from "./picture";
import { type Scene, withScene } from "./scene";
import * as serving from "./serving";
import * as watching from "./watching";
import * as writing from "./writing";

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
  alerting.showsAnAlertAndAnUnfinishedSecond,
  writing.writesRowsAsTheOwner,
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

const binary = resolve(options.binary ?? "build/release/rainstorm");
await (options.readme ? photograph(binary) : withScene(binary, test));
