// The header: the service, the client of the API key, and whether events arrive.
import { prefixNodes } from "./coverage.js";
import { make, say } from "./dom.js";
import { nameNodes } from "./names.js";
import { session } from "./session.js";

const pages = document.getElementById("pages");
const place = document.getElementById("service");
const memory = document.getElementById("memory");
const keys = document.getElementById("keys");
const storeWarning = document.getElementById("store-warning");
const live = make("span", { className: "live" });
let shownIdentity = null;

export function showService(service, signOut) {
  showIdentity(service, signOut);
  memory.hidden = service.store !== "memory";
  showBanner(keys, service.apiKeysMistake && `The changed API key file is invalid, so the previous keys remain in use. ${service.apiKeysMistake}`);

  // The service can't check the settings of a store that doesn't respond, so the last warning still applies.
  if (service.storeAnswers || service.storeWarning) showBanner(storeWarning, service.storeWarning);
  pages.hidden = false;
}

export function hideService() {
  shownIdentity = null;
  place.replaceChildren();
  memory.hidden = keys.hidden = storeWarning.hidden = pages.hidden = true;
}

function showIdentity({ version, store, instance, caller, development }, signOut) {
  // Replacing unchanged elements would remove the focus from the button.
  const identity = JSON.stringify([version, store, instance, caller, development]);
  if (identity === shownIdentity) return;
  shownIdentity = identity;

  const isOpen = session.key === null;
  const who = isOpen
    ? make("span", { textContent: "anonymous access" })
    : make("span", {}, make("bdi", {}, ...nameNodes(caller.name)), ` (${caller.scopes.join(", ")})`);
  if (caller.prefixes.length > 0) who.append(" · only ", ...prefixNodes(caller.prefixes));
  const out = make("button", { type: "button", className: "small", textContent: "Sign out" });
  out.addEventListener("click", signOut);
  place.replaceChildren(live, make("span", {}, `${version} · ${store === "memory" ? "in memory" : "Redis"} · `, make("bdi", {}, ...nameNodes(instance))),
    ...(development ? [make("span", { className: "badge", textContent: "development" })] : []), who, ...(isOpen ? [] : [out]));
}

function showBanner(banner, text) {
  banner.hidden = !text;
  say(banner, text ?? "");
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
