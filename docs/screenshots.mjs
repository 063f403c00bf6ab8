// Solves the first lesson and captures its task. See screenshots.py, which passes the directory.

import { test } from "node:test";

import { DESKTOP, Tab } from "../tests/browser/support/browser.js";
import { TempDir } from "../tests/browser/support/edgelag.js";

/** The slider's stop for a TTL of 5 s. */
const SOLUTION = "3";

for (const colorScheme of ["light", "dark"]) {
  test(`${colorScheme} screenshot`, async (t) => {
    const tab = await Tab.blank(t, { ...DESKTOP, colorScheme }, { deviceScaleFactor: 1.5 });
    await tab.load(`${await new TempDir().serve(t)}#01-what-a-ttl-costs`);
    await tab.first("#prediction input").fill("66");
    await tab.first("#prediction button").click();
    await tab.page.getByRole("slider").fill(SOLUTION);
    await tab.first("#task-results[data-state=solved]").waitFor();

    const task = tab.first("[data-part=task]");
    await task.evaluate((element) => (element.style.padding = "1rem"));
    await task.screenshot({ path: `${process.argv[2]}/lesson-${colorScheme}.png` });
  });
}
