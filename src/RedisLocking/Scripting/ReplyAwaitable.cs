using System.Runtime.CompilerServices;
using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Awaits a call, and can continue on the client's reader thread, whereas a regular await needs a free thread pool thread. Such a continuation is
/// <see cref="TimeCritical"/>: it must return quickly and must not run user code.
/// </summary>
/// <param name="call">The call, which must not need the thread pool to complete (see <see cref="ReaderTask"/>).</param>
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
        if (onReader)
            InlineContext.ContinueInline(_call.GetAwaiter(), continuation);
        else
            _call.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);
    }
}
