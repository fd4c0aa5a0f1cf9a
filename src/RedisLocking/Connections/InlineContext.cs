using System.Runtime.CompilerServices;
using RedisLocking.Core.Threads;

namespace RedisLocking.Connections;

/// <summary>
/// Runs posted continuations inline. The client normally queues the continuations of its calls to the thread pool. A continuation that has captured
/// this context is posted to it instead, and therefore runs on the thread that completes the call.
/// </summary>
internal sealed class InlineContext : SynchronizationContext
{
    private static readonly InlineContext Instance = new();

    /// <summary>Schedules a <see cref="TimeCritical"/> continuation on the thread that completes the awaited operation.</summary>
    public static void ContinueInline<TAwaiter>(TAwaiter awaiter, Action continuation)
        where TAwaiter : ICriticalNotifyCompletion
    {
        var previous = Current;
        SetSynchronizationContext(Instance);
        awaiter.UnsafeOnCompleted(continuation);
        SetSynchronizationContext(previous);
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        using var critical = TimeCritical.Enter();
        d(state);
    }
}
