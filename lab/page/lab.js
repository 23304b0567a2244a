// The entry of the lab. The builder puts the WebAssembly module into the page, compressed and in Base64, because a page
// that is opened from a file can't load other files.

import { byId, find } from "../../crates/server/ui/shared/dom.js";
import { experiment } from "../../crates/server/ui/playground/experiment.js";
import { stories } from "../../crates/server/ui/playground/stories.js";
import { comparison, counterStory } from "./comparison.js";
import { scenario, simulation } from "./simulation.js";

const packed = Uint8Array.from(atob(byId("module").textContent ?? ""), (character) => character.charCodeAt(0));
const code = await new Response(new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();

const run = scenario(location.hash.slice(1));
const nodes = await simulation(code, run, (address) => history.replaceState(null, "", `#${address}`));
find("connection").remove();
const STORIES = ["counter", "split", "crash", "twice", "both", "hot"];
const story = STORIES.includes(run.story) ? run.story : STORIES[0];
const showComparison = comparison();
experiment(nodes, run.acts.length ? { story, hint: "A run from a link. It repeats what happened." } : { story, step: run.step }, {
  storiesFor: (names) => ({ counter: counterStory(names), ...stories(names) }),
  onFrame: (view, chosen) => showComparison(view, chosen === "counter"),
});
addEventListener("hashchange", () => location.reload());
