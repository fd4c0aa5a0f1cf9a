namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>
/// Pauses a request at one point under a lock, and lets a second holder of that lock read. If the second holder would have to wait, the request continues,
/// and the second holder retries after each step. No result therefore depends on timing.
/// </summary>
/// <remarks>
/// A lock protects the writes until its request, or the transaction around it, completes. At that point, the rows must equal those that the second holder has
/// read.
/// </remarks>
/// <param name="at">
/// The index of the pause point to use. Each moment has one point for each lock that protects it. If null, the points are only counted.
/// </param>
/// <param name="secondHolder">The holder in the other process.</param>
internal sealed class Pause(int? at, SecondHolder secondHolder)
{
    private readonly List<LockUse> _holds = [];
    private int _transactions;
    private LockUse? _taken;
    private string? _seen;

    public int PausePoints { get; private set; }

    /// <summary>Gets a description of the pause point and its lock.</summary>
    public string? Moment { get; private set; }

    /// <summary>Whether the second holder has read while the request was still under the lock.</summary>
    public bool HasOvertaken { get; private set; }

    public string? Violation { get; private set; }

    private string LastStep { get; set; } = "the start";

    public async Task UnderLockAsync(int number, bool ownsTransaction, Func<Task> run)
    {
        var hold = _holds.Find(held => held.Number == number) ?? new LockUse(number);
        if (!_holds.Contains(hold))
            _holds.Add(hold);

        hold.Requests++;
        try
        {
            Reach($"when lock{number} is granted");
            await (ownsTransaction ? InTransactionAsync(run) : run());
        }
        catch when (ownsTransaction && _transactions > 0)
        {
            // The rollback to the handler's savepoint undoes its guards, and the transaction's earlier writes can still be committed.
            _holds.Clear();
            _taken = null;
            throw;
        }
        finally
        {
            hold.Requests--;
            EndHolds();
        }
    }

    public async Task InTransactionAsync(Func<Task> run)
    {
        _transactions++;
        try
        {
            await run();
        }
        finally
        {
            _transactions--;
            EndHolds();
        }
    }

    public void OnCommand() => _holds.ForEach(hold => hold.HasSentCommand |= hold.Requests > 0);

    public void AfterStep(Step step)
    {
        if (at is not null)
            LastStep = $"`{step}`{(step.Operation.End is null ? "" : " and its body")}";
        if (_taken is not null && _seen is null)
            Read(mayWait: false);
        Reach("between two steps");
    }

    public void Reach(string moment)
    {
        foreach (var hold in _holds.Where(_ => PausePoints++ == at))
        {
            (_taken, Moment) = (hold, $"The holder of lock{hold.Number} is paused {moment}, after {LastStep}.");
            Read(mayWait: false);
        }
    }

    private void Read(bool mayWait)
    {
        try
        {
            _seen = secondHolder.TryRead(_taken!.Number, mayWait);
            HasOvertaken = _seen is not null && !mayWait;
        }
        catch (Exception failure)
        {
            (Violation, _taken) = ($"The second holder has failed: {Outcome.Describe(failure)}", null);
        }
    }

    private void EndHolds()
    {
        if (_transactions > 0)
            return;

        _holds.RemoveAll(hold => hold.Requests == 0);
        if (_taken is not { Requests: 0 } ended)
            return;

        if (_seen is null)
            Read(mayWait: true);
        else if (ended.HasSentCommand)
            Violation = Run.CompareRows(_seen, secondHolder.Shop.ReadRows());
        _taken = null;
    }

    private sealed class LockUse(int number)
    {
        public int Number => number;

        public int Requests { get; set; }

        /// <summary>Gets or sets whether a command was sent under the lock. If not, a commit contains only writes from before the lock.</summary>
        public bool HasSentCommand { get; set; }
    }
}
