// Keeps data current. Reads immediately, at an interval, and after a change, one read at a time.

/** read(signal) resolves when the new data is shown. ended receives the error or null, and the result of read. */
export function keepFresh(read, ended, intervalMilliseconds = 1_000) {
  const stopped = new AbortController();
  let isReading = false;
  let isWanted = false;
  let timer = 0;

  async function now() {
    isWanted = isReading;
    if (isReading || stopped.signal.aborted) return;
    clearTimeout(timer);
    isReading = true;
    let failure = null;
    let result;
    try {
      result = await read(stopped.signal);
    } catch (error) {
      failure = error;
    }
    isReading = false;
    if (stopped.signal.aborted) return;
    timer = setTimeout(now, intervalMilliseconds);
    ended(failure, result);
    if (isWanted) now();
  }

  now();
  return {
    now,
    stop() {
      stopped.abort();
      clearTimeout(timer);
    },
  };
}
