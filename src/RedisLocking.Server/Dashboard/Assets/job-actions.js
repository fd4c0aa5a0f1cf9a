// An administrator's actions on a job. Each has a function that sends it, and one that derives its notice from the job's current state, so
// that the notice can't contradict the job's row.
import { requestJobRun, retryJob } from "./api.js";
import { openConfirmation } from "./dialog.js";
import { make } from "./dom.js";
import { plainName } from "./names.js";

const retryNote = "An instance that hosts the job with AddCronJob starts it within about a minute. "
  + "For redislock run --cron, run the crontab line yourself before the next occurrence. With any other scheduler, start that occurrence again.";
const retryOutcomes = { running: "is running", succeeded: "succeeded" };
const runOutcomes = {
  requested: "was requested. An instance starts it within about a minute, or after the run that is in progress",
  running: "is running",
  succeeded: "succeeded",
  failed: "failed, and isn't retried. The application's log has the exception",
  interrupted: "was interrupted, and isn't restarted. Part of its work might be done",
  expired: "has expired, because no instance started it within an hour",
};

/** Creates the retry of a job, as the administrator has seen it. */
export function createRetry(seen) {
  const subject = `retry of ${plainName(seen.name)}`;
  let wasRunning = false;

  function describe(job) {
    // After the next occurrence has started, the job's state no longer describes the retry.
    if (job?.lastStarted !== seen.lastStarted) return "";

    wasRunning ||= job.state === "running";
    if (job.state === "retrying" && job.isRetryRequested) {
      // An interrupted attempt isn't counted, so its retry is pending again.
      const wasInterrupted = wasRunning && job.attempts === seen.attempts;
      return wasInterrupted ? `The ${subject} was interrupted, and must be started again. ${retryNote}` : `A ${subject} was requested. ${retryNote}`;
    }

    const hasStarted = job.state in retryOutcomes || job.attempts > seen.attempts;
    return hasStarted ? `The ${subject} ${retryOutcomes[job.state] ?? "failed"}.` : null;
  }

  return { name: seen.name, subject, send: () => retryJob(seen), describe };
}

/** Creates the request for an extra run of a job, as the administrator has seen it. */
export function createRunRequest(seen) {
  const subject = `extra run of ${plainName(seen.name)}`;

  function describe(job) {
    const run = job?.lastRequestedRun ?? null;
    const isNewRun = run !== null && (run.requestedAt !== seen.lastRequestedRun?.requestedAt || run.state !== seen.lastRequestedRun.state);
    return isNewRun ? `The ${subject} ${runOutcomes[run.state]}.` : null;
  }

  return { name: seen.name, subject, send: () => requestJobRun(seen), describe };
}

/**
 * Returns the notice for an action that was sent, or an empty string if it needs none. The problem is null if the request was accepted. The
 * action describes the job with null as long as the job's state shows no effect of the request.
 */
export function describeAction(action, problem, job) {
  const progress = action.describe(job);
  if (problem === null) return progress ?? `The ${action.subject} was requested.`;

  // The job's state can settle an unknown outcome. After a rejection, it would describe the request of another administrator.
  if (problem.isOutage && progress !== null) return progress;
  return problem.describeAction({ unknown: `It is unknown whether the ${action.subject} was requested.`, rejected: `The ${action.subject} was rejected.` });
}

/** Opens the dialog for an extra run, and calls confirmed() if the administrator agrees. */
export function confirmRun(section, name, confirmed) {
  const confirm = make("button", { type: "button", className: "filled", textContent: "Run now" });
  const text = [
    make("p", {}, make("strong", { textContent: "The job runs once, in addition to its schedule." }),
      " It can repeat work that a scheduled run has done, such as sending a report."),
    make("p", { textContent: "An instance starts it within about a minute, or after the run that is in progress. It isn't retried if it fails." }),
  ];
  const { element } = openConfirmation(section, { verb: "Run", name, text, confirm });
  confirm.addEventListener("click", () => {
    element.close();
    confirmed();
  }, { once: true });
}
