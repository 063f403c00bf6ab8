// Works through the lessons as a student would, checking the UI against the lesson text. The Rust
// tests check that text against the simulation.

import assert from "node:assert/strict";
import { test } from "node:test";

import { assertIncludes, eventually } from "./support/assert.js";
import { DESKTOP, PHONE, Tab, collapseSpaces } from "./support/browser.js";
import { TempDir, fetchLessons } from "./support/edgelag.js";
import { NIGHTLY } from "./support/tier.js";

/** Expected event descriptions by lesson number, based on each lesson's `moments`. */
const EVENTS = new Map([
  [3, "Marseille reads version 7, although a newer one committed 114 s before the read"],
  [7, "Berlin reads version 17, but 18 ms earlier it read version 18"],
  [8, "had read version 3, so it overwrites version 4"],
  [10, "the message with version 1 from Frankfurt am Main to Singapore was lost"],
  [12, "the write was lost when a backup became the primary"],
]);

/** Root causes that the key events must mention, by lesson number. Based on each `finding`. */
const CAUSES = new Map([
  [1, ["Oslo stores version 17"]],
  [3, ["upper cache in Madrid stores version 7"]],
  [7, ["replica “copy-3” receives version 18"]],
  [8, ["reads version 3, and makes version 4", "reads version 3, and makes version 5"]],
  [12, ["Washington down", "30.000 s Atlanta takes over"]],
]);

const UNMET_THRESHOLD = "#task-thresholds li:not([data-status=pass])";

/** Finds map stores that contradict the clock, timeline, or their title. Runs in the page. */
function contradictoryStores() {
  const committed = Number(document.querySelector(".newest").textContent.match(/\d+/) ?? 0);

  function isConsistent(store) {
    if (store.matches(".down")) return document.querySelector(".bar.down") !== null;
    if (store.matches(".empty, .expired")) return true;

    const version = Number(store.textContent);
    const stateClass = [".outdated", ".current", ".pending"][1 + Math.sign(version - committed)];
    const name = version === 0 ? "the initial value" : `version ${version}`;
    return (
      store.matches(stateClass) &&
      store.closest(".pin").querySelector("title").textContent.includes(name)
    );
  }

  const stores = [...document.querySelectorAll(".map .store")];
  return stores
    .filter((store) => !isConsistent(store))
    .map((store) => store.parentElement.outerHTML);
}

function lessonNumber(lesson) {
  return parseInt(lesson.name, 10);
}

function valueText({ value, unit }) {
  return `${value.toLocaleString("en-US", { maximumFractionDigits: 20 })} ${unit}`
    .trim()
    .replace(" %", "%");
}

function answerText(result) {
  return collapseSpaces(`${result.yes_or_no ?? ""} ${valueText(result)} ${result.label}`);
}

class Student extends Tab {
  async waitForRun() {
    await this.first("#task-results:not([data-state=running])").waitFor({ state: "attached" });
  }

  async typePrediction(number) {
    await this.first("#prediction input").click();
    await this.page.keyboard.type(String(number));
  }

  /** Moves a slider with the arrow keys, or clicks a button. */
  async choose(control, label) {
    const element = this.page.locator("#lesson .control").nth(control);
    const slider = element.getByRole("slider");
    if ((await slider.count()) === 0) {
      await element.locator(`[value='${label}']`).click();
      return;
    }

    await slider.press("Home");
    const stops = Number(await slider.getAttribute("max"));
    for (let stop = 0; (await slider.getAttribute("aria-valuetext")) !== label; stop += 1) {
      assert.ok(stop < stops, `the slider has no stop at ${label}`);
      await slider.press("ArrowRight");
    }
  }

  /** Returns the drawn lanes and the first rate, which both have to follow the controls. */
  async picture() {
    await this.waitForRun();
    return {
      lanes: await this.first("#after .lanes").innerHTML(),
      rate: await this.text("#task-thresholds .value"),
    };
  }

  async checkOpening({ system }) {
    const nodes = system.flatMap((chain) => chain.stages).flatMap((stage) => stage.nodes);
    assert.equal(await this.countVisible("#lesson .system svg"), nodes.length);
    assert.equal(await this.sees("#lesson .control, #lesson .diagram"), false);
    await this.assertAccessible();
  }

  async predictCorrectly({ prediction, result, question }) {
    if (prediction.choice) {
      const correct = prediction.choice.findIndex((option) => option.wrong_because === null);
      await this.first(`#prediction [value='${correct}']`).click();
    } else {
      await this.typePrediction(result.value);
    }

    // Finishing the first run must not clear the prediction or reveal the answer.
    await this.waitForRun();
    assertIncludes(await this.text("#lesson"), collapseSpaces(question));
    assert.equal(await this.sees("#lesson-result, #task-thresholds"), false);

    await this.first("#prediction button").click();
    await this.first("#lesson.revealed").waitFor();
  }

  async checkResult({ result, chart }) {
    assert.equal(await this.text("#lesson-result"), answerText(result));
    assert.match(await this.text("#feedback"), /^Right/);
    assert.equal(await this.sees("#app"), false);
    assert.equal(await this.sees("[data-part=finding] svg"), chart !== null);
  }

  async checkMap(lesson) {
    if (lesson.moments === null) {
      assert.equal(await this.sees("[data-part=world]"), false);
      return;
    }

    const number = lessonNumber(lesson);
    const narration = collapseSpaces(lesson.moments);
    const caption = await this.text("#lesson .caption span");
    assert.ok(caption && narration.includes(caption), caption);

    await this.first("#lesson .world summary").click();
    const story = await this.text("#lesson .world details");
    for (const cause of CAUSES.get(number) ?? []) assertIncludes(story, cause);
    assert.deepEqual(await this.page.evaluate(contradictoryStores), []);

    // The lost order never leaves the primary, so the map must not draw it in flight.
    if (number === 12) assert.equal(await this.sees("#lesson .flight.write"), false);

    assertIncludes(story, EVENTS.get(number) ?? "");
    if (EVENTS.get(number)?.endsWith("was lost")) {
      assert.match(await this.text(".story .lost"), /The message is lost\.$/);
    }
  }

  async solveTask(lesson) {
    const { result, controls } = lesson;
    assert.equal(await this.text("#task-status"), "With the original settings");
    assert.equal(await this.sees(UNMET_THRESHOLD), true);
    assert.equal(await this.sees("[data-part=summary]"), false);

    // Lessons 5 and 10 use different metrics for the task and the question.
    if (![5, 10].includes(lessonNumber(lesson))) {
      assert.equal(await this.text("#task-thresholds .value"), valueText(result));
    }

    const before = await this.picture();
    assert.equal(await this.sees("#after .callout.anomaly"), true);

    for (const [index, { solution }] of controls.entries()) await this.choose(index, solution);
    const after = await this.picture();
    assert.notEqual(after.lanes, before.lanes);
    assert.notEqual(after.rate, before.rate);
    assert.equal(await this.sees("#after .callout.ok"), true);
    assert.equal(await this.first("#before .lanes").innerHTML(), before.lanes);
    assert.equal(await this.text("#after .axis"), await this.text("#before .axis"));

    assert.equal(await this.text("#task-status"), "Task solved ✓");
    assert.equal(await this.sees(UNMET_THRESHOLD), false);
    assert.equal(await this.sees("[data-part=summary]"), true);
    assert.doesNotMatch(await this.text("[data-part=summary]"), /This setup violates (?!no )/);
    await this.assertAccessible();

    // Solving the task must not change the answer, which is based on the original settings.
    assert.equal(await this.text("#lesson-result b"), result.yes_or_no ?? valueText(result));
    assert.equal(await this.text("#lesson-result"), answerText(result));
  }

  async complete(lesson) {
    await this.waitForText("#lesson h1", lesson.title);
    await this.checkOpening(lesson);
    await this.predictCorrectly(lesson);
    await this.checkResult(lesson);
    await this.checkMap(lesson);
    await this.solveTask(lesson);
    await this.assertNoSidewaysScrolling("html");
    await this.assertNoSidewaysScrolling("#lesson");
  }
}

for (const screen of [DESKTOP, PHONE]) {
  const tier = screen === DESKTOP ? {} : NIGHTLY;
  test(`all lessons can be solved on a ${screen.name}`, tier, async (t) => {
    const student = await Student.blank(t, screen);
    const server = await new TempDir().serve(t);
    const lessons = await fetchLessons(server);
    await student.load(`${server}#${lessons[0].name}`);

    for (const [index, lesson] of lessons.entries()) {
      if (index > 0) await student.first("#next").click();
      await student.complete(lesson).catch((cause) => {
        throw new Error(`lesson ${lesson.name} failed`, { cause });
      });
    }

    assert.equal(await student.sees("#next"), false);
    await student.first("#browse").click();
    const list = await student.first("#groups").textContent();
    assert.equal(list.match(/✓/g).length, lessons.length);
    student.assertEmptyConsole();
  });
}

test("a finger drags the slider, and the interval narrows on the way", async (t) => {
  const student = await Student.blank(t, PHONE, { hasTouch: true });
  const { page } = student;
  const server = await new TempDir().serve(t);
  await student.load(`${server}#13-how-sure`);
  await student.first("#prediction input").tap();
  await student.first("#prediction button").tap();
  await student.first("[data-part=task][data-ready]").waitFor();

  const slider = page.getByRole("slider");
  await slider.scrollIntoViewIfNeeded();
  const box = await slider.boundingBox();
  const session = await page.context().newCDPSession(page);

  const widths = [];
  for (let stop = 0; stop <= 4; stop += 1) {
    const point = { x: box.x + 8 + (stop * (box.width - 16)) / 4, y: box.y + box.height / 2 };
    const type = stop === 0 ? "touchStart" : "touchMove";
    await session.send("Input.dispatchTouchEvent", { type, touchPoints: [point] });
    await eventually(async () => assert.equal(await slider.inputValue(), String(stop)));
    widths.push((await student.first("#after .track .outdated").boundingBox()).width);
  }

  // The upper bound is 1 − 0.05^(1/n) after n changes.
  const bound = (changes) => 1 - 0.05 ** (1 / changes);
  for (const [stop, changes] of [60, 120, 240, 360, 600].entries()) {
    const expected = (widths[0] * bound(changes)) / bound(60);
    assert.ok(Math.abs(widths[stop] - expected) < 1, `${changes}: ${widths}`);
  }
  student.assertEmptyConsole();
});

test("flags wrong predictions and solutions", async (t) => {
  const student = await Student.blank(t, DESKTOP);
  const server = await new TempDir().serve(t);
  await student.load(`${server}#03-do-tiers-add`);

  await student.typePrediction(60);
  await student.page.keyboard.press("Enter");
  assert.equal(await student.text("[data-grade]"), "Too low: you predicted 60 s.");
  const feedback = await student.text("#feedback");
  assertIncludes(feedback, "the limit of one cache");
  assertIncludes(feedback, "117 s");

  await student.first("#lesson .caption .why").click();
  await student.first(".explanation p").waitFor();
  const why = await student.text(".explanation");
  assert.match(why, /in Marseille/);
  assert.doesNotMatch(why, /MRS/);

  await student.choose(2, "Washington was read");
  await student.waitForRun();
  assert.equal(await student.text("#task-status"), "Task solved ✓");
  await student.choose(0, "5 s");
  await student.waitForRun();
  assert.equal(await student.text("#task-status"), "Not solved yet");

  await student.first("#explore").click();
  await student.page.locator("#summary", { hasText: "117" }).waitFor();
  assert.equal(await student.sees("#lesson"), false);
  await student.page.goBack();
  assert.equal(await student.text("#lesson h1"), "Do tiers add?");
  student.assertEmptyConsole();
});

test("presentation mode shows one part at a time", async (t) => {
  const presenter = await Student.blank(t, DESKTOP);
  const { page } = presenter;
  const server = await new TempDir().serve(t);

  async function assertVisibleParts(...expected) {
    const parts = await page
      .locator("#top, [data-part]")
      .evaluateAll((elements) =>
        elements
          .filter((part) => part.checkVisibility())
          .map((part) => part.dataset.part ?? part.id),
      );
    assert.deepEqual(parts, expected);
  }

  await presenter.load(`${server}#01-what-a-ttl-costs&present`);
  await presenter.first(".presenting .present").waitFor();
  await assertVisibleParts("story");
  await page.keyboard.press("PageDown");
  await assertVisibleParts("question");

  // The class's prediction appears next to the answer.
  await presenter.typePrediction(20);
  await page.keyboard.press("Enter");
  await presenter.first("[data-grade]").waitFor();
  await assertVisibleParts("result");
  assert.match(await presenter.text(".present"), /^66%.*20%/);

  await page.keyboard.press("PageDown");
  await assertVisibleParts("finding");
  await page.keyboard.press("PageDown");
  await assertVisibleParts("task");

  // A presenter can advance to the summary without solving the task.
  await page.keyboard.press("ArrowRight");
  await presenter.first(".world").waitFor();
  await assertVisibleParts("world");
  await page.keyboard.press("PageDown");
  await assertVisibleParts("summary");
  await page.keyboard.press("PageUp");
  await page.waitForURL(/#01-what-a-ttl-costs&present=6$/);

  await page.keyboard.press("Escape");
  await assertVisibleParts("top", "story", "question", "result", "finding", "task", "world");
  await page.waitForURL(/#01-what-a-ttl-costs$/);
  presenter.assertEmptyConsole();
});
