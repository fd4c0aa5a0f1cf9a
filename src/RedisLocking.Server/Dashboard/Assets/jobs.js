// The page that lists the jobs, and lets an administrator retry an abandoned occurrence.
import { retryJob } from "./api.js";
import { coverageNote } from "./coverage.js";
import { make, say } from "./dom.js";
import { many, none, number, time } from "./format.js";
import { badge, ownerNodes, placeNodes } from "./holder.js";
import { JobScan } from "./job-scan.js";
import { nameNodes, plainName } from "./names.js";
import { lockAddress } from "./route.js";
import { makeSummary } from "./summary.js";
import { arrange, makeRow, makeTable } from "./table.js";

const title = "Jobs";
const columns = [
  ["Job", "name"], ["State", "job-state"], ["Schedule", "who-cell"], ["Last occurrence", ""], ["Attempts", "number"], ["Last success", ""],
  ["Held by", "who-cell"],
];
const failedFirst = ["abandoned", "unknown", "retry-requested", "retrying", "running", "succeeded", "not-started"];
const retryOutcomes = { running: "is running", succeeded: "succeeded" };
const maxRows = 1_000;
const retryNote = "An instance that hosts the job with AddCronJob starts it within about a minute. "
  + "For redislock run --cron, run the crontab line yourself before the next occurrence. With any other scheduler, start that occurrence again.";

export function openJobs(route, { isAdministrator, prefixes, refresh }) {
  const scan = new JobScan();
  const table = makeTable("Jobs, failed and overdue ones first", columns);
  const summary = makeSummary();
  const result = make("p", { className: "result", role: "status", tabIndex: -1, hidden: true });
  let rows = new Map();
  let retried = null; // The job as it was when its retry was requested, until that attempt has completed.

  async function read(signal) {
    await scan.advance(signal);
    const jobs = [...scan.jobs.values()].map(applyRequestedRetry).sort(compareJobs);

    // An unchanged job reuses its row, which preserves the focus and the selection.
    rows = new Map(jobs.slice(0, maxRows).map(job => {
      const key = JSON.stringify({ ...job, holder: job.holder?.leaseId });
      return [key, rows.get(key) ?? makeRow(table, createCells(job, createActions(job)))];
    }));
    arrange(table, [...rows.values()]);
    table.element.hidden = jobs.length === 0;
    summary.show(summarize(jobs, scan.readAt), scan.readAt);
    if (retried !== null) showRetryProgress(scan.jobs.get(retried.name));
    return scan.readAt;
  }

  function showRetryProgress(job) {
    // After the next occurrence has started, the job's state no longer describes the retry.
    if (job?.lastStarted !== retried.lastStarted) {
      result.hidden = true;
      retried = null;
      return;
    }

    const hasStarted = job.attempts > retried.attempts;
    if (!hasStarted) return;
    say(result, `The retry of ${plainName(job.name)} ${retryOutcomes[job.state] ?? "failed"}.`);
    if (job.state !== "running") retried = null;
  }

  function createActions(job) {
    const hasMissedRetry = job.state === "retrying" && job.overdue;
    const isRetryable = job.state === "abandoned" || job.state === "unknown" || hasMissedRetry;
    if (!isAdministrator || !isRetryable) return [];
    const button = make("button", { type: "button", className: "small", textContent: "Retry", "aria-label": `Retry ${plainName(job.name)}` });

    // The rows can move after the first click of a double-click, so the second one could hit another job's button.
    button.addEventListener("click", event => {
      if (event.detail <= 1) retry(job);
    });
    return [" ", button];
  }

  async function retry(job) {
    const name = plainName(job.name);
    retried = null;
    try {
      await retryJob(job);
      retried = job;
      say(result, `A retry of ${name} was requested. ${retryNote}`);
    } catch (problem) {
      const outcome = problem.isOutage ? `It is unknown whether the retry of ${name} was requested.` : `The retry of ${name} was rejected.`;
      say(result, `${outcome} ${problem.message}`);
    }
    result.hidden = false;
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
  if (overdueCount > 0) sentences.push("An overdue job had a scheduled occurrence that nothing started or retried.");
  if (jobs.some(job => job.state === "retry-requested")) sentences.push("A requested retry hasn't started yet, and needs its scheduler to start it.");
  if (jobs.some(job => job.state === "unknown")) {
    sentences.push("An unknown state means that the occurrence is incomplete, and an older version didn't record its attempt limit.");
  }
  return sentences.join(" ");
}

function createCells(job, actions) {
  return [
    [make("a", { href: lockAddress(job.name) }, make("bdi", {}, ...nameNodes(job.name)))],
    [...createState(job), ...actions],
    createSchedule(job),
    [createTime(job.lastStarted)],
    [number(job.attempts)],
    [createTime(job.lastSuccess)],
    [job.holder === null ? none : make("span", { className: "who" }, ...ownerNodes(job.holder), ...placeNodes(job.holder))],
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
