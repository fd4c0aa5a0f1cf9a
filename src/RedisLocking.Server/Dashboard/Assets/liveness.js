// Decides whether the data on the page is live, for all pages.
// A successful read doesn't prove that, because the service responds from its last scan until the next one is due.
import { showLive } from "./header.js";
import { trouble } from "./trouble.js";

const storeOutage = { isOutage: true, message: "The store is not responding, or cannot renew leases. This page retries automatically." };

export class Liveness {
  #isStreaming = false;
  #hasReadPage = false;
  #hasCheckedStore = false;
  #pageProblem = null;
  #serviceProblem = null;

  /** Called when the reads start or resume. The page isn't live until both of them have succeeded, but a banner remains until then. */
  restart() {
    this.#hasReadPage = false;
    this.#hasCheckedStore = false;
    this.#show();
  }

  onStreamChanged(isConnected) {
    this.#isStreaming = isConnected;
    this.#show();
  }

  /** Called after each read of the page's data, with its error or null, and the time of the data. */
  onPageRead(problem, readAt) {
    this.#hasReadPage = true;
    this.#pageProblem = problem;
    if (problem === null) trouble.setReadTime(readAt);
    this.#show();
  }

  /** Called after each read of the service's description, with its error or null, and the description. */
  onServiceRead(problem, service) {
    this.#hasCheckedStore = true;
    this.#serviceProblem = problem ?? (service.storeAnswers ? null : storeOutage);
    this.#show();
  }

  #show() {
    const problem = this.#pageProblem ?? this.#serviceProblem;
    showLive(problem === null && this.#isStreaming && this.#hasReadPage && this.#hasCheckedStore);
    trouble.show(problem);
  }
}
