/** The calls that follow one signal. They share a listener, because adding a listener takes time proportional to the number of listeners. */
class Followers extends Set<AbortController> {
  handleEvent(event: Event): void {
    for (const own of this) own.abort((event.target as AbortSignal).reason);
  }
}

const followersBySignal = new WeakMap<AbortSignal, Followers>();

/**
 * Runs the work with a signal of its own, which aborts when the given one does.
 * AbortSignal.any isn't used, because it rejects the signals of other libraries.
 */
export async function withOwnSignal<T>(signal: AbortSignal | undefined, work: (own?: AbortSignal) => Promise<T>): Promise<T> {
  if (!signal) return work();
  signal.throwIfAborted();
  const own = new AbortController();
  const followers = followersBySignal.get(signal) ?? new Followers();
  followersBySignal.set(signal, followers);
  if (followers.size === 0) signal.addEventListener("abort", followers);
  followers.add(own);
  try {
    return await work(own.signal);
  } finally {
    followers.delete(own);
    if (followers.size === 0) signal.removeEventListener("abort", followers);
  }
}
