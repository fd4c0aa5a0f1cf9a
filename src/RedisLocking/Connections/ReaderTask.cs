using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Converts a client's call to a task that completes on the client's reader thread. The tasks of <see cref="IDatabaseAsync"/> and
/// <see cref="ValueTask{TResult}.AsTask"/> complete on the thread pool, so a blocked pool would hide a reply that has arrived.
/// </summary>
internal static class ReaderTask
{
    /// <summary>Returns a task for the call. A regular await of that task still continues on the thread pool.</summary>
    public static Task<T> AsReaderTask<T>(this ValueTask<T> call)
    {
        if (call.IsCompleted)
            return call.AsTask();

        var awaiter = call.GetAwaiter();
        var reply = new PendingReply<T>(awaiter);
        InlineContext.ContinueInline(awaiter, reply.Complete);
        return reply.Task;
    }

    private sealed class PendingReply<T>(ValueTaskAwaiter<T> awaiter) : TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public void Complete()
        {
            try
            {
                SetResult(awaiter.GetResult());
            }
            catch (Exception error)
            {
                SetException(error);

                // Mark the exception as observed, like the client does, because the caller might have stopped waiting.
                _ = Task.Exception;
            }
        }
    }
}
