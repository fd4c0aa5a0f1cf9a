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

  /** Sets the time at which the displayed data was read, or null if the page shows no data. */
  setReadTime(moment) {
    readAt = moment;
    render();
  },

  /** Shows a problem, or hides the banner if it's null. */
  show(problem) {
    shownProblem = problem;
    render();
  },
};

function render() {
  const isOutage = shownProblem?.isOutage === true;
  const since = isOutage && readAt !== null ? ` The data is out of date. It was read at ${time(readAt)}.` : "";
  document.body.classList.toggle("old", isOutage);
  banner.hidden = shownProblem === null;
  say(banner, shownProblem === null ? "" : `${sentence(shownProblem)}${since}`);
}

function sentence(problem) {
  if (problem.status === 503) return "The service cannot read the locks, because the store is not responding. This page retries every second.";
  if (problem.status === 403) return `Your API key needs the read scope and a matching prefix to view this page. ${problem.message}`;
  return problem.message;
}
