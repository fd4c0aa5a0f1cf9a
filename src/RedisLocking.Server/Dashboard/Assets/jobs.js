// The page that lists the jobs, and lets an administrator retry an abandoned occurrence or request an extra run.
import { coverageNote } from "./coverage.js";
import { make, say } from "./dom.js";
import { many, none, number, time } from "./format.js";
import { badge, ownerNodes, placeNodes } from "./holder.js";
import { confirmRun, createRetry, createRunRequest, describeAction } from "./job-actions.js";
import { JobScan } from "./job-scan.js";
import { nameNodes, plainName } from "./names.js";
import { lockAddress } from "./route.js";
import { makeSummary } from "./summary.js";
import { arrange, makeRow, makeTable } from "./table.js";

const title = "Jobs";
const columns = [
  ["Job", "name"], ["State", "job-state"], ["Schedule", "who-cell"], ["Last occurrence", ""], ["Attempts", "number"], ["Last success", ""],
  ["Held by", "who-cell"], ["Extra run", "extra-run"],
];
const failedFirst = ["abandoned", "unknown", "retry-requested", "retrying", "running", "succeeded", "not-started"];
const maxRows = 1_000;

export function openJobs(route, { isAdministrator, prefixes, refresh }) {
  const scan = new JobScan();
  const table = makeTable("Jobs, failed and overdue ones first", columns);
  const summary = makeSummary();
  const result = make("p", { className: "result", role: "status", tabIndex: -1, hidden: true });
  let rows = new Map();
  let sent = null; // The administrator's last action, and its problem if the request failed.

  async function read(signal) {
    await scan.advance(signal);
    const jobs = [...scan.jobs.values()].map(applyRequestedRetry).sort(compareJobs);

    // An unchanged job reuses its row, which preserves the focus and the selection.
    rows = new Map(jobs.slice(0, maxRows).map(job => {
      const key = JSON.stringify({ ...job, holder: job.holder?.leaseId });
      return [key, rows.get(key) ?? makeRow(table, createCells(job, createRetryButton(job), createRunButton(job)))];
    }));
    arrange(table, [...rows.values()]);
    table.element.hidden = jobs.length === 0;
    summary.show(summarize(jobs, scan.readAt), scan.readAt);
    showNotice();
    return scan.readAt;
  }

  function showNotice() {
    const notice = sent === null ? "" : describeAction(sent.action, sent.problem, scan.jobs.get(sent.action.name));
    say(result, notice);
    result.hidden = notice === "";
  }

  function createRetryButton(job) {
    const hasMissedRetry = job.state === "retrying" && job.overdue;
    const isRetryable = job.state === "abandoned" || job.state === "unknown" || hasMissedRetry;
    if (!isAdministrator || !isRetryable) return [];
    return [" ", createButton("Retry", `Retry ${plainName(job.name)}`, () => send(createRetry(job)))];
  }

  function createRunButton(job) {
    const isUnfinished = ["requested", "running"].includes(job.lastRequestedRun?.state);
    if (!isAdministrator || !job.isHosted || isUnfinished) return [];
    return [createButton("Run now…", `Run now: ${plainName(job.name)}`, () => confirmRun(element, job.name, () => send(createRunRequest(job))))];
  }

  async function send(action) {
    let problem = null;
    try {
      await action.send();
    } catch (error) {
      problem = error;
    }
    sent = { action, problem };
    showNotice();
    result.focus();
    scan.skipCooldown();
    refresh();
  }

  table.element.hidden = true;
  const element = make("section", { "aria-labelledby": "heading" },
    make("div", { className: "title" }, make("h1", { id: "heading", tabIndex: -1, textContent: title })),
    summary.element, coverageNote(prefixes), result, table.element);
  return { element, title, prefix: "", read, due() {}, heard() {} };
}

// The store doesn't record when a retry was requested, so it's unknown whether that retry is late.
function applyRequestedRetry(job) {
  if (!job.isRetryRequested || job.state !== "retrying") return job;
  return { ...job, state: "retry-requested", overdue: job.overdue === null ? null : false };
}

function compareJobs(left, right) {
  return getRank(left) - getRank(right) || left.name.localeCompare(right.name, "en", { numeric: true });
}

function getRank(job) {
  const rank = failedFirst.indexOf(job.state);
  const needsOperator = job.overdue || job.state === "abandoned" || job.state === "retry-requested";
  return needsOperator ? rank : rank + failedFirst.length;
}

function summarize(jobs, readAt) {
  const abandonedCount = jobs.filter(job => job.state === "abandoned").length;
  const overdueCount = jobs.filter(job => job.overdue).length;
  const sentences = [`${many(jobs.length, "job")}, ${number(abandonedCount)} abandoned, ${number(overdueCount)} overdue.`];
  if (jobs.length > maxRows) sentences.push(`The first ${number(maxRows)} are shown.`);
  if (readAt === null) sentences.push("The list is incomplete, because the store is still being scanned.");
  sentences.push("Times are in your time zone.");
  if (overdueCount > 0) {
    sentences.push("An overdue job has no recorded start or retry for a scheduled occurrence. If Redis has lost data, it might still have run.");
  }
  if (jobs.some(job => job.state === "retry-requested")) sentences.push("A requested retry hasn't started yet, and needs its scheduler to start it.");
  if (jobs.some(job => job.state === "unknown")) {
    sentences.push("An unknown state means that the occurrence is incomplete, and an older version didn't record its attempt limit.");
  }
  return sentences.join(" ");
}

function createCells(job, retryButton, runButton) {
  return [
    [make("a", { href: lockAddress(job.name) }, make("bdi", {}, ...nameNodes(job.name)))],
    [...createState(job), ...retryButton],
    createSchedule(job),
    [createTime(job.lastStarted)],
    [number(job.attempts)],
    [createTime(job.lastSuccess)],
    [job.holder === null ? none : make("span", { className: "who" }, ...ownerNodes(job.holder), ...placeNodes(job.holder))],
    createExtraRun(job.lastRequestedRun, runButton),
  ];
}

function createButton(textContent, label, onClick) {
  const button = make("button", { type: "button", className: "small", textContent, "aria-label": label });

  // The rows can move after the first click of a double-click, so the second one could hit another job's button.
  button.addEventListener("click", event => {
    if (event.detail <= 1) onClick();
  });
  return button;
}

function createExtraRun(run, button) {
  if (run === null) return button.length === 0 ? [none] : button;
  const times = [["finished", run.finishedAt], ["started", run.startedAt], ["requested", run.requestedAt]];
  const [label, latest] = times.find(([, value]) => value !== null);
  return [
    make("span", { className: `event ${run.state}`, textContent: run.state }),
    make("span", { className: "line quiet" }, `${label} `, createTime(latest)),
    ...button,
  ];
}

function createState(job) {
  const state = make("span", { className: `event ${job.state}`, textContent: job.state.replace("-", " ") });
  return job.overdue ? [state, " ", make("span", { className: "badge overdue", textContent: "overdue" })] : [state];
}

function createSchedule(job) {
  if (job.schedule === null) return [none];
  const schedule = make("bdi", {}, ...nameNodes(job.schedule));
  return typeof job.overdue === "boolean" ? [schedule] : [schedule, " ", badge("not checked")];
}

function createTime(value) {
  return value === null ? none : make("time", { dateTime: value, textContent: time(new Date(value)) });
}
