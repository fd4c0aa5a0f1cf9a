namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>
/// Pauses a request at one point under a lock, and lets a second holder of that lock read. If the second holder would have to wait, the request continues,
/// and the second holder retries after each step. No result therefore depends on timing.
/// </summary>
/// <remarks>
/// A lock protects the writes until its request, or the transaction around it, completes. At that point, the rows must equal those that the second holder has
/// read.
/// </remarks>
/// <param name="pauseAt">
/// The index of the pause point to use. Each moment has one point for each lock that protects it. If null, the points are only counted.
/// </param>
/// <param name="secondHolder">The holder in the other process.</param>
internal sealed class Pause(int? pauseAt, SecondHolder secondHolder)
{
    private readonly List<LockUse> _locks = [];
    private int _transactionDepth;
    private LockUse? _contestedLock;
    private string? _rowsSeenBySecondHolder;

    public int PausePointCount { get; private set; }

    /// <summary>Gets a description of the pause point and its lock.</summary>
    public string? Moment { get; private set; }

    /// <summary>Gets a value indicating whether the second holder has read while the request was still under the lock.</summary>
    public bool HasOvertaken { get; private set; }

    /// <summary>Gets a description of the second holder's failure, or of the rows that changed after its read. It's null if neither occurred.</summary>
    public string? Violation { get; private set; }

    private string LastStep { get; set; } = "the start";

    public async Task UnderLockAsync(int number, bool ownsTransaction, Func<Task> run)
    {
        var lockUse = _locks.Find(held => held.Number == number);
        if (lockUse is null)
        {
            lockUse = new LockUse(number);
            _locks.Add(lockUse);
        }

        lockUse.ActiveRequestCount++;
        try
        {
            ReachPausePoint($"when lock{number} is granted");
            await (ownsTransaction ? InTransactionAsync(run) : run());
        }
        catch when (ownsTransaction && _transactionDepth > 0)
        {
            // The rollback to the handler's savepoint undoes its guards, and the transaction's earlier writes can still be committed.
            _locks.Clear();
            _contestedLock = null;
            throw;
        }
        finally
        {
            lockUse.ActiveRequestCount--;
            CompleteUnusedLocks();
        }
    }

    public async Task InTransactionAsync(Func<Task> run)
    {
        _transactionDepth++;
        try
        {
            await run();
        }
        finally
        {
            _transactionDepth--;
            CompleteUnusedLocks();
        }
    }

    public void OnCommand()
    {
        foreach (var lockUse in _locks)
            lockUse.HasSentCommand |= lockUse.ActiveRequestCount > 0;
    }

    public void AfterStep(Step step)
    {
        if (pauseAt is not null)
            LastStep = step.Operation.IsBlock ? $"`{step}` and its body" : $"`{step}`";
        if (_contestedLock is not null && _rowsSeenBySecondHolder is null)
            ReadAsSecondHolder(mayWait: false);
        ReachPausePoint("between two steps");
    }

    public void ReachPausePoint(string moment)
    {
        foreach (var lockUse in _locks)
        {
            var isSelected = PausePointCount == pauseAt;
            PausePointCount++;
            if (!isSelected)
                continue;

            _contestedLock = lockUse;
            Moment = $"The holder of lock{lockUse.Number} is paused {moment}, after {LastStep}.";
            ReadAsSecondHolder(mayWait: false);
        }
    }

    private void ReadAsSecondHolder(bool mayWait)
    {
        try
        {
            _rowsSeenBySecondHolder = secondHolder.TryRead(_contestedLock!.Number, mayWait);
            HasOvertaken = _rowsSeenBySecondHolder is not null && !mayWait;
        }
        catch (Exception failure)
        {
            Violation = $"The second holder has failed: {Outcome.Describe(failure)}";
            _contestedLock = null;
        }
    }

    private void CompleteUnusedLocks()
    {
        if (_transactionDepth > 0)
            return;

        _locks.RemoveAll(lockUse => lockUse.ActiveRequestCount == 0);
        if (_contestedLock is not { ActiveRequestCount: 0 } completed)
            return;

        if (_rowsSeenBySecondHolder is null)
            ReadAsSecondHolder(mayWait: true);
        else if (completed.HasSentCommand)
            Violation = Run.DescribeRowDifference(_rowsSeenBySecondHolder, secondHolder.Shop.ReadRows());
        _contestedLock = null;
    }

    private sealed class LockUse(int number)
    {
        public int Number => number;

        /// <summary>Gets or sets the number of nested requests that are running under the lock.</summary>
        public int ActiveRequestCount { get; set; }

        /// <summary>Gets or sets whether a command was sent under the lock. If not, a commit contains only writes from before the lock.</summary>
        public bool HasSentCommand { get; set; }
    }
}
