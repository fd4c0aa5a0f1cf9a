namespace RedisLocking.EntityFrameworkCore.Commits;

/// <summary>Represents a command that might write. It counts as a write from the moment that it's sent, until a result proves that it had no effect.</summary>
/// <param name="id">The ID that EF Core has given the command.</param>
/// <param name="kind">The kind of the command.</param>
/// <param name="scope">The scope with which the command is committed.</param>
internal sealed class ObservedCommand(Guid id, WriteKind kind, WriteScope scope)
{
    private Stage _stage;

    private enum Stage
    {
        Created,

        /// <summary>The command was passed to the driver with a cancellation token that was already canceled.</summary>
        SentCanceled,
        Sent,

        /// <summary>The database has responded. It can still reject the command while its results are read, or when the fence commits it.</summary>
        Executed,

        /// <summary>No later event changes whether the command counts.</summary>
        Final,
    }

    public Guid Id => id;

    public bool IsSave => kind.IsSave;

    public void OnSending(bool isCanceled)
    {
        // The fence has already reported a command that it has sent itself.
        if (_stage is not Stage.Created)
            return;

        _stage = isCanceled ? Stage.SentCanceled : Stage.Sent;
        scope.WriteCount++;
    }

    public void OnExecuted()
    {
        if (_stage is Stage.Sent or Stage.SentCanceled)
            _stage = Stage.Executed;
    }

    public void OnRowCount(int changedRows)
    {
        if (changedRows == 0 && kind.ReportsRows)
            Complete(hasNoEffect: true);
    }

    public void OnCanceled() => Complete(hasNoEffect: _stage is Stage.SentCanceled);

    public void OnFailed(Exception failure, bool isConnected)
    {
        // Any other exception before the response is from an interceptor, or from the driver's validation of the command.
        var isRejected = FailureRules.IsRejection(failure, isConnected);
        var wasNotSent = _stage is not Stage.Executed && !isRejected && !FailureRules.IsOutcomeUnknown(failure, isConnected);
        Complete(hasNoEffect: wasNotSent || (isRejected && kind.IsAtomic));
    }

    /// <summary>Reports that a statement of a save has found no row to change.</summary>
    public void OnConcurrencyConflict() => Complete(hasNoEffect: kind.IsAtomic);

    /// <summary>Keeps the command counted, regardless of any later failure of its context.</summary>
    public void KeepAsWrite() => Complete(hasNoEffect: false);

    private void Complete(bool hasNoEffect)
    {
        var isCounted = _stage is Stage.SentCanceled or Stage.Sent or Stage.Executed;
        if (isCounted && hasNoEffect)
            scope.WriteCount--;
        _stage = Stage.Final;
    }
}
