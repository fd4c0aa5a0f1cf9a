using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Awaits a call and continues on the client's reader thread, whereas a regular await needs a free thread pool thread. The continuation must return
/// quickly and must not run user code.
/// </summary>
internal readonly struct ReaderAwaitable(Task<RedisResult> call) : ICriticalNotifyCompletion
{
    public bool IsCompleted => call.IsCompleted;

    public ReaderAwaitable GetAwaiter() => this;

    public RedisResult GetResult() => call.GetAwaiter().GetResult();

    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation)
    {
        var previous = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(InlineContext.Instance);
        call.GetAwaiter().UnsafeOnCompleted(continuation);
        SynchronizationContext.SetSynchronizationContext(previous);
    }

    /// <summary>
    /// Runs posted continuations inline. The client completes its tasks so that continuations run on other threads, but a continuation that has
    /// captured a context is posted to that context instead.
    /// </summary>
    private sealed class InlineContext : SynchronizationContext
    {
        public static readonly InlineContext Instance = new();

        public override void Post(SendOrPostCallback d, object? state) => d(state);
    }
}
