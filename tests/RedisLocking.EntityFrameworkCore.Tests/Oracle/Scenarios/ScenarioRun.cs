namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>Runs a scenario once, and records the result of each step.</summary>
/// <remarks>
/// A step is skipped if plain EF Core would deadlock or need a distributed transaction. That decision is based on the previous steps and never on the state
/// of a context, so that every run of a scenario skips the same steps.
/// </remarks>
internal sealed partial class ScenarioRun(Scenario scenario, Server server, ScenarioDatabase main, ScenarioDatabase tenant, Visitor? visitor)
{
    private const string Skipped = "skipped";

    private readonly List<Session> _sessions = [];
    private readonly List<(TaskCompletionSource Resume, Task Task)> _background = [];
    private IServiceProvider _scope = null!;
    private int _lastRow = StoreDb.CallerRowId;
    private int _addedRowCount;
    private bool _isInSqlFence;
    private bool _hasDroppedChanges;
    private string _lastStep = "the start";

    public Server Server => server;

    public List<Result> Results { get; } = [];

    public List<LockAcquisition> Acquisitions { get; } = [];

    /// <summary>Gets the visits that are possible at each moment of this run.</summary>
    public List<Visit> PossibleVisits { get; } = [];

    /// <summary>Gets a description of the first lock that was still held after its work had completed.</summary>
    public string? LateRelease { get; private set; }

    /// <summary>Gets the changed rows of each database after the run, by database number.</summary>
    public Dictionary<int, SortedDictionary<int, int>?> Changes { get; } = [];

    /// <summary>Gets the locks that were held after the run.</summary>
    public IReadOnlyList<LockName> LocksHeldAfterRun { get; private set; } = [];

    public Visitor? Visitor => visitor;

    // The index of the next moment at which a visit can occur: between two steps, after a lock is acquired, or before a command or a commit.
    private int NextMoment { get; set; }

    private bool HasUnusedRow => _lastRow < StoreDb.RowCount;

    private static bool IsInTransactionScope => System.Transactions.Transaction.Current is not null;

    private bool HoldsConnection => _sessions.Exists(session => session.HoldsConnection);

    private bool HasTransaction => IsInTransactionScope || _isInSqlFence || _sessions.Exists(session => session.IsInTransaction);

    private IEnumerable<ScenarioDatabase> UsedDatabases => scenario.AllSteps.Any(step => step.SwitchesTenant) ? [main, tenant] : [main];

    public async Task RunAsync()
    {
        ResetDatabases();
        if (visitor is not null)
            await visitor.StartAsync();

        await RunInServiceScopeAsync();
        await CompleteBackgroundTasksAsync();

        if (visitor is not null)
            await visitor.EndAsync(this);
        LocksHeldAfterRun = server.Locks.Held;
        foreach (var database in UsedDatabases)
            Changes[database.Number] = database.ReadChanges();
    }

    /// <summary>Describes the first difference in the results or the rows. Returns null if there is none.</summary>
    public string? DescribeDifference(ScenarioRun expected)
    {
        if (FindFirstDifference(expected) is { } difference)
            return $"expected: {difference.Expected}\nactual:   {difference.Actual}";

        return Run.DescribeRowDifference(expected.DescribeRows(), DescribeRows());
    }

    /// <summary>Returns the first pair of results that differ, or null if there is none. A result is null if its run had already stopped.</summary>
    public (Result? Actual, Result? Expected)? FindFirstDifference(ScenarioRun expected)
    {
        var count = Math.Max(Results.Count, expected.Results.Count);
        for (var index = 0; index < count; index++)
        {
            var actualResult = Results.ElementAtOrDefault(index);
            var expectedResult = expected.Results.ElementAtOrDefault(index);
            if (actualResult is null || !actualResult.Matches(expectedResult))
                return (actualResult, expectedResult);
        }

        return null;
    }

    private static string DescribeTable(SortedDictionary<int, int>? rows) => rows is null ? "no table" : string.Join(", ", rows);

    private string DescribeRows() => string.Join("; ", Changes.Select(database => $"database {database.Key}: {DescribeTable(database.Value)}"));

    private void ResetDatabases()
    {
        foreach (var database in UsedDatabases)
        {
            if (database == tenant && scenario.Has(Setup.TenantIsEmpty))
                database.DropTables();
            else
                database.Reset(scenario.Has(Setup.FenceRowsExist));
        }
    }

    private async Task RunInServiceScopeAsync()
    {
        await using (var scope = server.Services.CreateAsyncScope())
        {
            _scope = scope.ServiceProvider;
            _sessions.Add(NewSession(_scope.GetRequiredService<StoreDb>(), main));

            // Each step records its own failure, so the exception is ignored.
            _ = await Record.ExceptionAsync(() => RunAsync(scenario.Steps, new Frame(_sessions[0], StoreDb.CallerRowId, [])));
        }

        _sessions.Clear();
        await CompleteAbandonedHandlerAsync();
        _lastStep = "the end of the scope";
        RecordLateRelease(server.Locks.Held);
        ReachMoment("between two steps");
    }

    private async Task CompleteBackgroundTasksAsync()
    {
        foreach (var (resume, task) in _background)
        {
            resume.SetResult();
            await task;
        }
    }

    private async Task RunAsync(IReadOnlyList<ScenarioStep> steps, Frame frame)
    {
        foreach (var step in steps)
        {
            try
            {
                object? value = Skipped;
                if (CanRun(step, frame))
                    value = await (step.IsBlock ? RunBlockAsync(step, frame) : RunStatementAsync(step, frame));
                Results.Add(new Result(step, value?.ToString(), Failure: null));
            }
            catch (Exception failure)
            {
                Results.Add(new Result(step, Value: null, failure));
                throw;
            }
            finally
            {
                _lastStep = $"step {Results.Count}, `{step}`";
                if (frame.Acquisitions.Length == 0 && !frame.IsInBackground)
                    RecordLateRelease(server.Locks.Held.Where(name => !MayRemainHeld(name)));
                ReachMoment("between two steps");
            }
        }
    }

    private bool CanRun(ScenarioStep step, Frame frame)
    {
        var session = frame.Session;

        // SQLite allows only one writer, so a write would wait forever for another connection's transaction.
        var hasOtherTransaction = _isInSqlFence || _sessions.Exists(other => other != session && other.IsInTransaction);
        var mayWrite = !main.IsSqlite || !hasOtherTransaction;

        // A second open connection would need a distributed transaction in a scope, and would wait forever for a pool of one.
        var allowsOnlyOneConnection = IsInTransactionScope || scenario.Has(Setup.PoolOfOne);
        var mayConnect = HasUnusedRow && !(HoldsConnection && allowsOnlyOneConnection);
        var isInTransaction = session.IsInTransaction || IsInTransactionScope;
        return step.Act switch
        {
            Act.SaveChanges or Act.ExecuteUpdate or Act.ExecuteSql or Act.DapperExecute => mayWrite,
            Act.ExecuteSqlWithOwnCommit or Act.Transaction or Act.TransactionRolledBack => mayWrite && !isInTransaction,
            Act.QueryOnReadOnlyConnection => !IsInTransactionScope && main.ReadOnlyConnectionString is not null,
            Act.SetConnectionString or Act.SetStringOfDbConnection => !session.HoldsConnection && !IsInTransactionScope,

            // Npgsql doesn't reset a connection that was closed in a TransactionScope, so the setting would leak into a later scenario.
            Act.SetSearchPathOrUse or Act.SetSearchPathOrUseByDapper or Act.SetConfig =>
                IsInTransactionScope ? main.Database.Provider != Provider.PostgreSql : session.HoldsConnection,
            Act.SetLocalSearchPath => isInTransaction,
            Act.TransactionScope => !HasTransaction && !HoldsConnection,
            Act.OpenConnection => !session.HoldsConnection,
            Act.ContextOfFactory or Act.ContextOfNewScope => mayConnect,
            Act.BackgroundTaskThatSavesLater => mayConnect && !IsInTransactionScope,
            Act.SqlFenceOnOwnConnection => CanUseSqlFence(frame),
            Act.ResumeAbandonedHandler => _abandonedCall is not null,
            _ => LockedRequest.Find(step.Act) is not { } request || CanSend(request, frame),
        };
    }

    private bool CanUseSqlFence(Frame frame)
    {
        var isInnermostLockExclusive = frame.Acquisitions is [.., { Request.IsExclusive: true }];
        var wouldWaitForSqliteWriter = main.IsSqlite && HasTransaction;
        return HasUnusedRow && isInnermostLockExclusive && !_isInSqlFence && !IsInTransactionScope && !wouldWaitForSqliteWriter;
    }

    private bool CanSend(LockedRequest request, Frame frame)
    {
        var usesScopedContext = frame.Session == _sessions[0];
        var isUnderSameLock = frame.Acquisitions.Any(acquisition => acquisition.Request.Name == request.Name);
        return HasUnusedRow && usesScopedContext && !isUnderSameLock;
    }

    private bool MayRemainHeld(LockName name)
    {
        // CompleteAbandonedHandlerAsync checks this release, because it occurs in the background.
        if (_abandonedCall is not null && name == AbandonedRequest.Name)
            return true;

        // Changes that the caller has discarded can defer the release of a lease until the scope is disposed.
        var mayDeferRelease = HasTransaction || _sessions[0].HasChanges || _hasDroppedChanges;
        return mayDeferRelease && Acquisitions.Exists(acquisition => acquisition.Request.IsExclusive && name == acquisition.Request.Name);
    }

    private void RecordLateRelease(IEnumerable<LockName> held)
    {
        if (LateRelease is null && held.FirstOrDefault() is { } name)
            LateRelease = $"The lock '{name}' is held after {_lastStep}.";
    }

    private void ReachMoment(string moment)
    {
        if (visitor is null)
            PossibleVisits.AddRange(Visit.GetPossibleVisits(NextMoment, Acquisitions, [.. UsedDatabases], server).Where(IsReproducible));
        else
            visitor.OnMoment(this, NextMoment, $"{moment}, after {_lastStep}");
        NextMoment++;
    }

    private Session NewSession(StoreDb db, ScenarioDatabase database)
    {
        db.OnMoment = ReachMoment;
        if (database != main)
            db.Database.SetConnectionString(GetConnectionString(database));
        return new Session(db) { Database = database };
    }

    private string GetConnectionString(ScenarioDatabase database) => database.GetConnectionString(scenario.Has(Setup.PoolOfOne));

    private Frame AssignNewRow(Frame frame)
    {
        _lastRow++;
        foreach (var acquisition in frame.Acquisitions)
            acquisition.Rows.Add(_lastRow);
        return frame with { Row = _lastRow };
    }

    /// <summary>Represents the environment of a step: its context, its row, and the enclosing requests that protect that row.</summary>
    private sealed record Frame(Session Session, int Row, LockAcquisition[] Acquisitions, bool IsInBackground = false);

    /// <summary>Represents a context, and what the steps have done with it.</summary>
    private sealed class Session(StoreDb db)
    {
        public StoreDb Db => db;

        /// <summary>Gets or sets the database that the context's connection string refers to.</summary>
        public required ScenarioDatabase Database { get; set; }

        public bool IsOpen { get; set; }

        public bool IsInTransaction { get; set; }

        public bool HasChanges { get; set; }

        public bool HoldsConnection => IsOpen || IsInTransaction;
    }
}

/// <summary>Represents the result of a step. A block completes after its body.</summary>
internal sealed record Result(ScenarioStep Step, string? Value, Exception? Failure)
{
    public bool Matches(Result? other) =>
        other is not null && Step.Act == other.Step.Act && Failure?.GetType() == other.Failure?.GetType() && Value == other.Value;

    public override string ToString() => Failure is null ? $"{Step} returns {Value ?? "nothing"}" : $"{Step} throws {Outcome.Describe(Failure)}";
}
