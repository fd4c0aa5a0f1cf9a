using System.Collections.Concurrent;
using RedisLocking.TestWorker.Starvation;

namespace RedisLocking.TestWorker.Migration;

/// <summary>Runs synchronous callers on the thread pool, and blocks all other threads of the pool.</summary>
internal static class StarvedCase
{
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Runs a case, and writes <c>NAME: ok</c> or the first error.</summary>
    /// <param name="name">The name of the case.</param>
    /// <param name="callers">The number of callers.</param>
    /// <param name="call">The action of each caller, which receives the caller's index.</param>
    /// <param name="concurrentAction">An action that runs on the current thread after the callers have been started.</param>
    public static void RunCase(string name, int callers, Action<int> call, Action? concurrentAction = null)
    {
        var error = FindFirstError(callers, call, CallTimeout, concurrentAction);
        Console.WriteLine($"{name}: {error ?? "ok"}");
    }

    public static string? FindFirstError(int callers, Action<int> call, TimeSpan timeout, Action? concurrentAction = null)
    {
        var errors = new ConcurrentQueue<string>();
        var poolBlocked = new TaskCompletionSource();
        var completed = new TaskCompletionSource();
        var remaining = callers;
        for (var caller = 0; caller < callers; caller++)
            ThreadPool.UnsafeQueueUserWorkItem(Call, caller, preferLocal: false);
        using var blockedPool = new BlockedPool();
        poolBlocked.SetResult();
        concurrentAction?.Invoke();
        var haveCompleted = completed.Task.Wait(timeout);
        return haveCompleted ? errors.FirstOrDefault() : "the callers timed out";

        void Call(int caller)
        {
            poolBlocked.Task.Wait();
            try
            {
                call(caller);
            }
            catch (Exception error)
            {
                errors.Enqueue(error.Message);
            }

            if (Interlocked.Decrement(ref remaining) == 0)
                completed.SetResult();
        }
    }
}
