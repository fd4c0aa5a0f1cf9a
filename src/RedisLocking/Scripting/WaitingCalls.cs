using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Scripting;

/// <summary>
/// Contains the calls that are waiting to be sent, in arrival order. Calls that failed in a batch come first, and each of them is sent separately,
/// because only then does it receive its own error. Guarded by its owner's gate.
/// </summary>
internal sealed class WaitingCalls
{
    private readonly Queue<BatchedCall> _batched = new();
    private readonly Queue<BatchedCall> _alone = new();

    public TimeSpan? OldestDeadline
    {
        get
        {
            TimeSpan? oldest = _batched.TryPeek(out var first) ? first.Deadline : null;
            return _alone.TryPeek(out var alone) && !(oldest < alone.Deadline) ? alone.Deadline : oldest;
        }
    }

    public int Count => _batched.Count + _alone.Count;

    public void Add(BatchedCall call, bool alone) => (alone ? _alone : _batched).Enqueue(call);

    /// <summary>Removes the calls that are too close to their deadline to be sent, and adds them to <paramref name="late"/>.</summary>
    public void TakeLate(TimeSpan now, ref List<BatchedCall>? late)
    {
        TakeLate(_batched, now, ref late);
        TakeLate(_alone, now, ref late);
    }

    /// <summary>Removes and returns the next call that still needs to be sent.</summary>
    public bool TryTake([NotNullWhen(true)] out BatchedCall? next, out bool goesAlone)
    {
        goesAlone = SkipToNeededCall(_alone);
        if (goesAlone)
            next = _alone.Dequeue();
        else
            next = SkipToNeededCall(_batched) ? _batched.Dequeue() : null;
        return next is not null;
    }

    /// <summary>Moves calls to the batch until the batch can't accept the next one.</summary>
    public void FillUp(ScriptBatch batch)
    {
        while (SkipToNeededCall(_batched) && batch.CanAdd(_batched.Peek()))
            batch.Add(_batched.Dequeue());
    }

    private static void TakeLate(Queue<BatchedCall> queue, TimeSpan now, ref List<BatchedCall>? late)
    {
        while (queue.TryPeek(out var oldest) && oldest.Deadline - ScriptRunner.MinAttemptTime <= now)
            (late ??= []).Add(queue.Dequeue());
    }

    private static bool SkipToNeededCall(Queue<BatchedCall> queue)
    {
        while (queue.TryPeek(out var first))
        {
            if (first.IsNeeded)
                return true;
            queue.Dequeue();
        }

        return false;
    }
}
