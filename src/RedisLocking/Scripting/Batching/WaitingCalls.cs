using System.Diagnostics.CodeAnalysis;
using RedisLocking.Availability;

namespace RedisLocking.Scripting;

/// <summary>
/// Contains the calls that are waiting to be sent, in arrival order. Calls that failed as part of a batch take precedence. Each of them is resent
/// alone, because a script returns the actual error only if it's called for a single lock. The lock of the <see cref="BatchScheduler"/> guards this class.
/// </summary>
/// <param name="discardsUnneededCalls">The value of <see cref="BatchedScript.DiscardsUnneededCalls"/>.</param>
internal sealed class WaitingCalls(bool discardsUnneededCalls)
{
    private readonly Queue<BatchedCall> _batched = new();
    private readonly Queue<BatchedCall> _unbatched = new();

    /// <summary>Gets the earliest deadline of the calls at the front of the two queues, or null if both are empty.</summary>
    public TimeSpan? OldestDeadline
    {
        get
        {
            TimeSpan? oldest = _batched.TryPeek(out var firstBatched) ? firstBatched.Deadline : null;
            if (!_unbatched.TryPeek(out var firstUnbatched))
                return oldest;
            return oldest < firstUnbatched.Deadline ? oldest : firstUnbatched.Deadline;
        }
    }

    public int Count => _batched.Count + _unbatched.Count;

    public void Add(BatchedCall call, bool skipsBatching)
    {
        var queue = skipsBatching ? _unbatched : _batched;
        queue.Enqueue(call);
    }

    /// <summary>Removes the calls that are too close to their deadline to be sent, and adds them to <paramref name="late"/>.</summary>
    public void TakeLate(TimeSpan now, ref List<BatchedCall>? late)
    {
        TakeLate(_batched, now, ref late);
        TakeLate(_unbatched, now, ref late);
    }

    /// <summary>Removes and returns the next call that still needs to be sent. Returns false if there's none.</summary>
    /// <param name="next">The call.</param>
    /// <param name="skipsBatching">Whether the call must be the only one in its batch.</param>
    public bool TryTake([NotNullWhen(true)] out BatchedCall? next, out bool skipsBatching)
    {
        skipsBatching = SkipToNeededCall(_unbatched);
        if (skipsBatching)
            next = _unbatched.Dequeue();
        else if (SkipToNeededCall(_batched))
            next = _batched.Dequeue();
        else
            next = null;
        return next is not null;
    }

    /// <summary>Moves calls to the batch until the batch can't accept the next one.</summary>
    public void FillBatch(ScriptBatch batch)
    {
        while (SkipToNeededCall(_batched))
        {
            if (!batch.CanAdd(_batched.Peek()))
                return;

            var call = _batched.Dequeue();
            batch.Add(call);
        }
    }

    private static void TakeLate(Queue<BatchedCall> queue, TimeSpan now, ref List<BatchedCall>? late)
    {
        while (queue.TryPeek(out var oldest) && oldest.Deadline - GatedCall.MinAttemptTime <= now)
        {
            late ??= [];
            queue.Dequeue();
            late.Add(oldest);
        }
    }

    /// <summary>Drops the calls at the front of the queue that are no longer needed. Returns true if a call remains.</summary>
    private bool SkipToNeededCall(Queue<BatchedCall> queue)
    {
        while (queue.TryPeek(out var first))
        {
            if (!discardsUnneededCalls || first.IsNeeded())
                return true;
            queue.Dequeue();
        }

        return false;
    }
}
