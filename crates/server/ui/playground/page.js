// The playground of `likewise demo`: cut links, stop nodes, like a post on any of them, and watch the real nodes diverge
// and converge.

import { byId, find, mark, say } from "../shared/dom.js";
import { experiment } from "./experiment.js";
import { processes } from "./processes.js";

const post = new URLSearchParams(location.search).get("post") || "hello";

const nodes = processes(post, (problem) => {
  const badge = find("connection");
  mark(badge, { "data-state": problem ? "lost" : "live", class: `badge ${problem ? "bad" : "good"}` });
  say(badge, problem ? "lost" : "live");
  document.body.classList.toggle("lost", Boolean(problem));
  // Ordinary nodes serve this page too, but have no playground.
  byId("absent").hidden = problem?.status !== 404;
});
experiment(nodes, { hint: "Like on any node, cut a link, or play a story." });
