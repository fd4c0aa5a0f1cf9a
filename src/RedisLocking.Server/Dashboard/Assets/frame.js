// The frame of all pages. It shows one page, and keeps it current while the tab is visible.
import { announceNothing } from "./announce.js";
import { readService } from "./api.js";
import { startClock } from "./clock.js";
import { openContention } from "./contention.js";
import { follow } from "./events.js";
import { markPage } from "./header.js";
import { openJobs } from "./jobs.js";
import { Liveness } from "./liveness.js";
import { openLock } from "./lock.js";
import { openLocks } from "./locks.js";
import { keepFresh } from "./refresh.js";
import { currentRoute } from "./route.js";
import { session } from "./session.js";
import { trouble } from "./trouble.js";
import { openWaits } from "./waits.js";

const main = document.getElementById("main");
const openers = { locks: openLocks, lock: openLock, contention: openContention, waits: openWaits, jobs: openJobs };
const serviceIntervalMilliseconds = 2_000;

/**
 * Shows the page that the address names, until it is closed. Calls refused(problem) if the service no longer accepts the key, and
 * onServiceRead(service) with each new description of the service. A page's read() returns the time of its data, or null if it's current.
 */
export function openFrame(service, refused, onServiceRead) {
  const { prefixes } = service.caller;
  const isAdministrator = service.caller.scopes.includes("admin");
  const liveness = new Liveness();
  let page = null;
  let route = null;
  let fresh = null;
  let serviceRefresh = null;
  let unfollow = null;

  function go() {
    const next = currentRoute();
    if (page?.take && next.page === route.page) return page.take(next);
    const isFirst = page === null;
    pause();
    announceNothing();
    route = next;
    trouble.setReadTime(null);
    page = openers[route.page](route, { isAdministrator, prefixes, refresh: () => fresh?.now(), follow: prefix => listen(prefix) });
    main.replaceChildren(page.element);
    document.title = `${page.title} · RedisLocking`;
    markPage(route.page);
    // After a change of page, a screen reader continues at its heading and not at the top of the document.
    if (!isFirst) document.getElementById("heading").focus({ preventScroll: true });
    scrollTo(0, 0);
    resume();
  }

  function resume() {
    if (fresh !== null || document.visibilityState === "hidden") return;
    liveness.restart();
    listen(page.prefix);
    fresh = keepFresh(page.read, finishPageRead);
    serviceRefresh = keepFresh(signal => readService(session.key, signal), finishServiceRead, serviceIntervalMilliseconds);
  }

  function pause() {
    fresh?.stop();
    serviceRefresh?.stop();
    unfollow?.();
    fresh = serviceRefresh = unfollow = null;
  }

  // Reads the changes of the time without events.
  function listen(prefix) {
    page.prefix = prefix;
    unfollow?.();
    liveness.onStreamChanged(false);
    unfollow = follow(prefix, event => page.heard(event), isConnected => {
      liveness.onStreamChanged(isConnected);
      if (isConnected) fresh?.now();
    });
  }

  function finishPageRead(problem, readAt) {
    if (problem?.status === 401) refused(problem);
    else liveness.onPageRead(problem, readAt ?? new Date());
  }

  function finishServiceRead(problem, current) {
    if (problem?.status === 401) return refused(problem);
    liveness.onServiceRead(problem, current);
    if (problem === null) onServiceRead(current);
  }

  const onVisibility = () => (document.visibilityState === "hidden" ? pause() : resume());
  addEventListener("hashchange", go);
  document.addEventListener("visibilitychange", onVisibility);
  const stopClock = startClock(() => trouble.isOutage, element => page.due(element.dataset.lock));
  go();

  return function close() {
    removeEventListener("hashchange", go);
    document.removeEventListener("visibilitychange", onVisibility);
    stopClock();
    pause();
  };
}
