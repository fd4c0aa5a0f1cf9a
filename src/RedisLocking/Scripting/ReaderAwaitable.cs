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
    /// Runs posted continuations inline. The client's tasks normally queue their continuations to the thread pool. A continuation that has captured
    /// this context is posted to it instead, and therefore runs on the thread that completes the task.
    /// </summary>
    private sealed class InlineContext : SynchronizationContext
    {
        public static readonly InlineContext Instance = new();

        public override void Post(SendOrPostCallback d, object? state) => d(state);
    }
}
