using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

internal enum VisitKind
{
    /// <summary>A request waits for the lock, and runs at the first moment at which the lock is free.</summary>
    Waiter,

    /// <summary>A holder with an older token has read before the scenario, and now writes.</summary>
    EarlierHolder,

    /// <summary>A holder with a newer token reads. The scenario doesn't detect that it has lost its lock.</summary>
    LaterHolder,

    /// <summary>A holder with a newer token reads, and the scenario's lease is known to be lost.</summary>
    LaterHolderAfterLoss,

    /// <summary>The lease is lost, but no other holder acquires the lock.</summary>
    LossWithoutOtherHolder,
}

/// <summary>Represents what happens to one of a scenario's locks at one moment.</summary>
internal sealed record Visit(VisitKind Kind, int Moment, string Name, ScenarioDatabase Target)
{
    public static IEnumerable<Visit> GetPossibleVisits(int moment, List<LockAcquisition> acquisitions, ScenarioDatabase[] databases, Server server) =>
        from acquisition in acquisitions
        from database in databases
        from kind in Enum.GetValues<VisitKind>()
        where IsPossible(kind, acquisition, database, server)
        select new Visit(kind, moment, acquisition.Request.Name, database);

    // Losing a lease with a MinHold would make its lock available to the later requests of the scenario.
    private static bool IsPossible(VisitKind kind, LockAcquisition acquisition, ScenarioDatabase database, Server server) => kind switch
    {
        VisitKind.Waiter => acquisition.Request is { IsExclusive: true, HasMinHold: false } && server.Holds(acquisition.Request.Name),
        VisitKind.LossWithoutOtherHolder or VisitKind.LaterHolderAfterLoss => !acquisition.Request.HasMinHold && server.Holds(acquisition.Request.Name),
        VisitKind.EarlierHolder => acquisition.Request.IsExclusive && acquisition.DatabasesRead.Contains(database.Number),
        _ => true,
    };
}

/// <summary>
/// Runs the competing request of a visit. It reads and then writes a separate row while the scenario is paused. It fails instead of waiting for the database,
/// so no result depends on timing. Only a waiter retries, because other visits cover the later moments.
/// </summary>
/// <param name="visit">What the request does, and when.</param>
/// <param name="server">The process that runs the request.</param>
internal sealed class Visitor(Visit visit, Server server)
{
    private readonly TaskCompletionSource _hasRead = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<bool> _mayWrite = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task<bool> _previousHolderRequest = Task.FromResult(false);
    private SortedDictionary<int, int>? _seenChanges;
    private LockAcquisition[] _overtaken = [];

    public Visit Visit => visit;

    /// <summary>Gets a description of the visit.</summary>
    public string? Moment { get; private set; }

    /// <summary>Gets a value indicating whether the visitor's request has been committed.</summary>
    public bool HasRun { get; private set; }

    public Exception? Failure { get; private set; }

    /// <summary>Returns the requests that this one has interleaved with, which are those whose rows have changed since the visit.</summary>
    public IEnumerable<(LockAcquisition Acquisition, string Evidence)> FindInterleavedRequests(ScenarioRun run) =>
        from acquisition in _overtaken
        let evidence = Run.DescribeRowDifference(acquisition.Describe(_seenChanges), acquisition.Describe(run.Changes[visit.Target.Number]))
        where evidence is not null
        select (acquisition, evidence);

    public async Task StartAsync()
    {
        if (visit.Kind != VisitKind.EarlierHolder)
            return;

        _previousHolderRequest = SeparateAsyncFlow.RunAsync(SendRequestAsync);
        var firstCompleted = await Task.WhenAny(_hasRead.Task, _previousHolderRequest);
        await firstCompleted;
    }

    public void OnMoment(ScenarioRun run, int moment, string description)
    {
        if (!IsDue(run, moment) || Failure is not null)
            return;

        Moment = $"{visit.Kind} of '{visit.Name}' in database {visit.Target.Number}, {description}.";
        if (visit.Kind is VisitKind.LossWithoutOtherHolder or VisitKind.LaterHolderAfterLoss)
            run.Server.Locks.Lose(visit.Name);
        if (visit.Kind == VisitKind.LossWithoutOtherHolder || visit.Target.HasSqliteWriter)
            return;

        // A previous holder has already started, and waits for this signal to write.
        var isPreviousHolder = visit.Kind == VisitKind.EarlierHolder;
        _mayWrite.TrySetResult(true);
        var request = isPreviousHolder ? _previousHolderRequest : SeparateAsyncFlow.RunAsync(SendRequestAsync);
        HasRun = request.GetAwaiter().GetResult();
        if (!HasRun)
            return;

        // The rows are read in a separate async flow, so that the scenario's TransactionScope doesn't apply.
        var reading = SeparateAsyncFlow.RunAsync(() => Task.FromResult(visit.Target.ReadChanges()));
        _seenChanges = reading.GetAwaiter().GetResult();

        var overtaken = run.Acquisitions.Where(acquisition => acquisition.Request.Name == visit.Name);
        if (isPreviousHolder)
            overtaken = overtaken.Where(acquisition => acquisition.DatabasesRead.Contains(visit.Target.Number));
        _overtaken = [.. overtaken];
    }

    /// <summary>Gives a waiter its last chance to run, and lets a previous holder that is still paused complete without writing.</summary>
    public async Task EndAsync(ScenarioRun run)
    {
        OnMoment(run, int.MaxValue, "at the end");
        _mayWrite.TrySetResult(false);
        await _previousHolderRequest;
    }

    private bool IsDue(ScenarioRun run, int moment)
    {
        if (visit.Kind != VisitKind.Waiter)
            return moment == visit.Moment;

        return moment >= visit.Moment && !HasRun && !run.Server.Holds(visit.Name);
    }

    // Returns true if the request completed, and false if it failed or wasn't allowed to write.
    private async Task<bool> SendRequestAsync()
    {
        await using var scope = server.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<StoreDb>();
        db.Database.SetConnectionString(visit.Target.Database.ConnectionString);
        await db.Database.OpenConnectionAsync();
        if (!visit.Target.IsSqlite)
            await TestDatabase.ExecuteScalarAsync(db, Drivers.GetNoWaitSql(visit.Target.Database.Provider));

        try
        {
            var locks = scope.ServiceProvider.GetRequiredService<IMessageLocks>();
            return await locks.RunAsync(LockedRequest.CreateExclusiveMessage(visit.Name), scope.ServiceProvider, _ => HandleAsync(db));
        }
        catch (Exception failure)
        {
            var wouldHaveWaited = Outcome.GetCauses(failure).Any(Drivers.IsLockTimeout);
            var isRejectedPreviousHolder = visit.Kind == VisitKind.EarlierHolder && failure is LockLostException;
            Failure = wouldHaveWaited || isRejectedPreviousHolder ? null : failure;
            return false;
        }
    }

    // A newer holder only reads, because recording its token must be enough to stop the scenario.
    private async Task<bool> HandleAsync(StoreDb db)
    {
        var article = await db.Articles.SingleAsync(article => article.Id == StoreDb.VisitorRowId);
        _hasRead.TrySetResult();
        var mayWrite = await _mayWrite.Task;
        if (!mayWrite)
            return false;

        if (visit.Kind is VisitKind.Waiter or VisitKind.EarlierHolder)
        {
            article.Stock--;
            await db.SaveChangesAsync();
        }

        return true;
    }
}
