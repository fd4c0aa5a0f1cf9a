// The paragraph that describes a page's data, and ends with the time at which that data was read.
import { showReadTime } from "./clock.js";
import { make, say } from "./dom.js";

/** Returns the element, and show(text, readAt), where readAt is a Date, or null if no read has completed. */
export function makeSummary(initialText = "No data has been loaded yet.") {
  const description = make("span", { textContent: initialText });
  const readTime = make("span", { className: "read-time" });

  function show(text, readAt) {
    say(description, text);
    showReadTime(readTime, readAt);
  }

  return { element: make("p", { className: "summary quiet" }, description, " ", readTime), show };
}
