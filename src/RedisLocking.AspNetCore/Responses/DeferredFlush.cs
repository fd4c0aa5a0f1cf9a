using System.IO.Pipelines;

namespace RedisLocking.AspNetCore.Responses;

/// <summary>
/// Delays the first flush of a small response that has no content length. That flush usually contains the whole response, which is then sent in one
/// packet with the terminating chunk after the lock is released. This applies only to HTTP/1.1, where the terminating chunk is otherwise a separate
/// packet. If the endpoint writes more data or doesn't complete soon, the response is streamed as it's written.
/// </summary>
/// <remarks>
/// The state starts as <c>Pending</c>, and one of three events changes it by compare-and-swap. If the endpoint writes more data or the timer fires, the
/// state is <c>Sending</c> while the flush is started, and then <c>Done</c>. If the endpoint returns first, the state changes directly to <c>Done</c>.
/// A pipe doesn't support concurrent use, so the endpoint spins for a few microseconds while the timer is sending. In Kestrel, the flush itself can
/// continue after the call has returned.
/// </remarks>
internal sealed class DeferredFlush
{
    // Long enough for a busy machine to return from the endpoint, and too short to be noticeable at the start of a stream.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(5);

    private const int Pending = 0;
    private const int Sending = 1;
    private const int Done = 2;

    private readonly PipeWriter _writer;
    private readonly ITimer _timer;
    private int _state;

    public DeferredFlush(PipeWriter writer, TimeProvider time)
    {
        _writer = writer;
        _timer = time.CreateTimer(static flush => ((DeferredFlush)flush!).TrySend(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(MaxDelay, Timeout.InfiniteTimeSpan);
    }

    public bool IsPending => Volatile.Read(ref _state) == Pending;

    /// <summary>Sends the deferred data, because the endpoint is writing more.</summary>
    public void Send()
    {
        if (Volatile.Read(ref _state) == Done)
            return;

        // If the timer is sending the data, End waits until it has finished.
        if (!TrySend())
            End();
    }

    /// <summary>Prevents further sends. Any data that is still deferred is sent with the next flush.</summary>
    public void End()
    {
        var spinWait = default(SpinWait);
        while (Interlocked.CompareExchange(ref _state, Done, Pending) == Sending)
            spinWait.SpinOnce(sleep1Threshold: -1);
        _timer.Dispose();
    }

    private bool TrySend()
    {
        var previousState = Interlocked.CompareExchange(ref _state, Sending, Pending);
        if (previousState != Pending)
            return false;

        _ = FlushAsync(); // Not awaited, because the endpoint spins until the state is Done.
        Volatile.Write(ref _state, Done);
        _timer.Dispose();
        return true;
    }

    // If this fails, the next flush fails too, and reports it.
    private async Task FlushAsync() => await _writer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
}
