using System.Runtime.CompilerServices;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Awaits a call, and can continue on the client's reader thread, whereas a regular await needs a free thread pool thread. Such a continuation is
/// <see cref="TimeCritical"/>: it must return quickly and must not run user code.
/// </summary>
/// <param name="call">The call.</param>
/// <param name="onReader">True to continue on the reader thread. False to continue on the current <see cref="BlockedThread"/> or the thread pool.</param>
internal readonly struct ReplyAwaitable(Task<RedisResult> call, bool onReader) : ICriticalNotifyCompletion
{
    private readonly Task<RedisResult> _call = onReader ? call : BlockedThread.Relay(call);

    public bool IsCompleted => _call.IsCompleted;

    public ReplyAwaitable GetAwaiter() => this;

    public RedisResult GetResult() => _call.GetAwaiter().GetResult();

    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation)
    {
        if (!onReader)
        {
            _call.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);
            return;
        }

        var previous = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(InlineContext.Instance);
        _call.GetAwaiter().UnsafeOnCompleted(continuation);
        SynchronizationContext.SetSynchronizationContext(previous);
    }

    /// <summary>
    /// Runs posted continuations inline. The client's tasks normally queue their continuations to the thread pool. A continuation that has captured
    /// this context is posted to it instead, and therefore runs on the thread that completes the task.
    /// </summary>
    private sealed class InlineContext : SynchronizationContext
    {
        public static readonly InlineContext Instance = new();

        public override void Post(SendOrPostCallback d, object? state)
        {
            using var critical = TimeCritical.Enter();
            d(state);
        }
    }
}
