using System.Collections.Concurrent;
using RedisLocking.TestWorker.Starvation;

namespace RedisLocking.TestWorker.Migration;

/// <summary>Runs synchronous callers on the thread pool, and blocks each thread of it that has no caller.</summary>
internal static class StarvedCase
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Says <c>NAME: ok</c>, or the first error.</summary>
    /// <param name="name">The name of the case.</param>
    /// <param name="callers">How many callers there are.</param>
    /// <param name="call">What a caller does. Gets its number.</param>
    /// <param name="meanwhile">Runs on this thread after the callers were started.</param>
    public static void Case(string name, int callers, Action<int> call, Action? meanwhile = null) =>
        Console.WriteLine($"{name}: {FirstError(callers, call, Patience, meanwhile) ?? "ok"}");

    public static string? FirstError(int callers, Action<int> call, TimeSpan patience, Action? meanwhile = null)
    {
        var errors = new ConcurrentQueue<string>();
        var (blocked, ended) = (new TaskCompletionSource(), new TaskCompletionSource());
        var left = callers;
        for (var caller = 0; caller < callers; caller++)
            ThreadPool.UnsafeQueueUserWorkItem(Call, caller, preferLocal: false);
        using var others = new BlockedPool();
        blocked.SetResult();
        meanwhile?.Invoke();
        return ended.Task.Wait(patience) ? errors.FirstOrDefault() : "callers hang";

        void Call(int caller)
        {
            blocked.Task.Wait();
            try
            {
                call(caller);
            }
            catch (Exception error)
            {
                errors.Enqueue(error.Message);
            }

            if (Interlocked.Decrement(ref left) == 0)
                ended.SetResult();
        }
    }
}
