using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.Core.Requests.Messages;

// This part decides which nested requests share the locks of a wrapper.
internal sealed partial class RunningMessage
{
    private RunningRequest? _runningCase;

    /// <summary>Returns whether the current request, which this message has sent, can share a lock without <c>ShareHeld</c>.</summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="nested">The settings of the current request.</param>
    public bool TryShare(LockName name, LockedMessage nested)
    {
        if (!IsWrapper || Names?.All.Contains(name) is not true)
            return false;
        if (!_locks.Settings.IsForCase || !HasExclusiveLocks)
            return true;

        // A union hasn't opted in to sharing, so its handler expects the requests that it sends to exclude each other. Only one send of the case can share.
        return nested.AttributedType == _locks.Settings.AttributedType && TryStartCase(Find(static _ => true)!);
    }

    private bool TryStartCase(RunningRequest unionCase)
    {
        var previous = Volatile.Read(ref _runningCase);
        if (previous == unionCase)
            return true;
        if (previous is { HasEnded: false } || Interlocked.CompareExchange(ref _runningCase, unionCase, previous) != previous)
            return false;

        // The handler might not await the case, so the locks are held until it completes. The callback can run twice.
        var step = _steps.TryStart();
        unionCase.OnCompleting(() => Interlocked.Exchange(ref step, null)?.Dispose());
        return true;
    }
}
