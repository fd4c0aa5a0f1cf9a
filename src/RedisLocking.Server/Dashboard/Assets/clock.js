// Updates ages and remaining times once a second, without asking the service.
import { say } from "./dom.js";
import { duration, time } from "./format.js";

const usualTtl = 30;
const minShownAgeSeconds = 5; // Data that is younger is as current as the page's refresh can make it.
const maxOffsetSamples = 20;
let offset = 0; // How far the server's clock is ahead of this one, in milliseconds.
let offsetSamples = [];

/** Reads the server's time from a Date header. The header has whole seconds, so a smaller difference is ignored. */
export function heardServerTime(header) {
  const heard = Date.parse(header);
  if (Number.isNaN(heard)) return;
  offsetSamples = [...offsetSamples, heard + 500 - Date.now()].slice(-maxOffsetSamples);
  // A delayed response makes the server's clock seem late, so the greatest sample is the most accurate.
  const ahead = Math.max(...offsetSamples);
  offset = Math.abs(ahead) < 1_500 ? 0 : ahead;
}

/** Converts a timestamp of the service to a Date on this clock. Returns null if there is no timestamp. */
export const toLocalTime = timestamp => (timestamp ? new Date(Date.parse(timestamp) - offset) : null);

/** Shows when the page's data was read, and its age if it's old. Shows nothing if the Date is null. */
export function showReadTime(element, readAt) {
  if (readAt === null) delete element.dataset.readAt;
  else element.dataset.readAt = readAt.getTime();
  say(element, readAt === null ? "" : describeReadTime(readAt));
}

/** Shows the time since a moment of the server's clock. */
export function countUp(element, since) {
  element.dataset.since = Date.parse(since);
  showAge(element);
}

/**
 * Shows the remaining time of a lease, as text and as a bar. The service does not know its TTL, so a full bar stands for the
 * default TTL, or for the longest remaining time that was seen. It never stands for more than the whole life of the lease.
 */
export function countDown(element, bar, seconds, since) {
  const life = since === null ? Infinity : seconds + ageOf(Date.parse(since));
  const most = Math.max(seconds, Number(element.dataset.most ?? 0), Math.min(life, usualTtl));
  Object.assign(element.dataset, { until: performance.now() + seconds * 1_000, most });
  showLeft(element, bar);
}

/** Updates the times until the returned function is called. Calls due(element) once when a remaining time has ended. */
export function startClock(isStanding, due) {
  const timer = setInterval(() => {
    // The data continues to age while the other times are stopped.
    for (const element of document.querySelectorAll("[data-read-at]")) showReadTime(element, new Date(Number(element.dataset.readAt)));
    if (isStanding()) return;
    for (const element of document.querySelectorAll("[data-since]")) showAge(element);
    for (const element of document.querySelectorAll("[data-until]")) {
      if (showLeft(element, element.nextElementSibling) || element.dataset.isDue) continue;
      element.dataset.isDue = "1";
      due(element);
    }
  }, 1_000);
  return () => clearInterval(timer);
}

/** Seconds since a moment of the server's clock. */
const ageOf = moment => (Date.now() + offset - moment) / 1_000;

function describeReadTime(readAt) {
  const ageSeconds = (Date.now() - readAt) / 1_000;
  const age = ageSeconds < minShownAgeSeconds ? "" : `, ${duration(ageSeconds)} ago`;
  return `Read at ${time(readAt)}${age}.`;
}

function showAge(element) {
  element.textContent = duration(ageOf(element.dataset.since));
}

function showLeft(element, bar) {
  const left = Math.max(0, (element.dataset.until - performance.now()) / 1_000);
  if (left > 0) delete element.dataset.isDue;
  element.textContent = left > 0 ? duration(Math.ceil(left)) : "any moment";
  bar.style.setProperty("--left", Math.min(1, left / element.dataset.most));
  bar.classList.toggle("low", left < element.dataset.most / 4);
  return left > 0;
}
