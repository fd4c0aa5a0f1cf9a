// The banner that warns of old data, with the cause.
import { say } from "./dom.js";
import { time } from "./format.js";

const banner = document.getElementById("trouble");
let readAt = null;
let shownProblem = null;

export const trouble = {
  /** The state is unknown. The times stop, and the data is marked as old. */
  get isOutage() {
    return document.body.classList.contains("old");
  },

  /** Called after a successful read, with the time at which the displayed data was read. */
  over(dataReadAt) {
    readAt = dataReadAt;
    shownProblem = null;
    document.body.classList.remove("old");
    banner.hidden = true;
    say(banner, "");
  },

  is(problem) {
    shownProblem = problem;
    const since = problem.isOutage && readAt !== null ? ` The data is out of date. It was read at ${time(readAt)}.` : "";
    document.body.classList.toggle("old", problem.isOutage);
    banner.hidden = false;
    say(banner, `${sentence(problem)}${since}`);
  },

  /** Called when the page no longer shows any data. */
  forget() {
    readAt = null;
    if (shownProblem !== null) this.is(shownProblem);
  },
};

function sentence(problem) {
  if (problem.status === 503) return "The service cannot read the locks, because the store is not responding. This page retries every second.";
  if (problem.status === 403) return `Your API key needs the read scope and a matching prefix to view this page. ${problem.message}`;
  return problem.message;
}
