// The header: the service, the client of the API key, and whether events arrive.
import { make, say } from "./dom.js";
import { nameNodes } from "./names.js";
import { session } from "./session.js";

const pages = document.getElementById("pages");
const place = document.getElementById("service");
const memory = document.getElementById("memory");
const keys = document.getElementById("keys");
const live = make("span", { className: "live" });

export function showService(service, signOut) {
  const { version, store, instance, caller, development } = service;
  const isOpen = session.key === null;
  const who = isOpen
    ? make("span", { textContent: "anonymous access" })
    : make("span", {}, make("bdi", {}, ...nameNodes(caller.name)), ` (${caller.scopes.join(", ")})`);
  const out = make("button", { type: "button", className: "small", textContent: "Sign out" });
  out.addEventListener("click", signOut);
  place.replaceChildren(live, make("span", {}, `${version} · ${store === "memory" ? "in memory" : "Redis"} · `, make("bdi", {}, ...nameNodes(instance))),
    ...(development ? [make("span", { className: "badge", textContent: "development" })] : []), who, ...(isOpen ? [] : [out]));
  memory.hidden = store !== "memory";
  keys.hidden = !service.apiKeysMistake;
  say(keys, service.apiKeysMistake ? `The changed API key file is invalid, so the previous keys remain in use. ${service.apiKeysMistake}` : "");
  pages.hidden = false;
}

export function hideService() {
  place.replaceChildren();
  memory.hidden = keys.hidden = pages.hidden = true;
}

export function showLive(isLive) {
  live.classList.toggle("on", isLive);
  say(live, isLive ? "live" : "not live");
}

export function markPage(page) {
  const [locks, contention, waits, jobs] = pages.children;
  mark(locks, page === "locks");
  mark(contention, page === "contention");
  mark(waits, page === "waits");
  mark(jobs, page === "jobs");
}

function mark(link, isCurrent) {
  if (isCurrent) link.setAttribute("aria-current", "page");
  else link.removeAttribute("aria-current");
}
