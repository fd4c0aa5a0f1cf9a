using System.Data;
using System.Data.Common;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>
/// Plain EF Core, with each difference that docs/entity-framework.md allows a <c>[Fenced]</c> handler. There are no others:
/// <list type="number">
/// <item>It may refuse a step or its commit with an exception that explains why.</item>
/// <item>If it throws, nothing of it is committed.</item>
/// <item>It has one transaction: its own ones are savepoints, a save is atomic, nothing is retried, and a second context sees no write.</item>
/// <item>Each guard saves the pending changes, and reloads the entities whose rows have changed.</item>
/// <item>After a failed save or a rollback, the changes that are left at its end are dropped, and the entities are reloaded.</item>
/// <item>If it commits through the driver, it fails, and writes nothing more.</item>
/// </list>
/// </summary>
/// <param name="fenced">The run with <c>[Fenced]</c>, whose refusals are repeated.</param>
/// <param name="leavesOutFailedHandler">Whether the request ends before the handler that has thrown.</param>
internal sealed class AllowedDifferences(Run fenced, bool leavesOutFailedHandler) : Way(Fencing.None)
{
    private readonly HashSet<int> _guards = [];
    private readonly DescribedReload _reload = new();

    public override bool RetriesFaults => !IsInHandler;

    public override bool OwnsTransaction => true;

    private bool IsInHandler => _guards.Count > 0;

    /// <summary>Describes a difference that is not allowed. Returns null if there is none.</summary>
    public static async Task<string?> FindOtherAsync(Runner runner, Handler handler, Run fenced, Run plain)
    {
        // 6
        if (fenced.Request.RowsOfEarlyCommit is { } committed)
            return fenced.Request.FencedFailure is null ? "It has not reported its early commit." : Run.CompareRows(committed, fenced.Rows);
        if (fenced.Request.FencedFailure is not { } failure)
            return fenced.Compare(plain, MaySeeOtherValue) is null ? null : fenced.Compare(await RunAsync(leavesOut: false), MaySeeOtherValue);

        if (!IsRefusal(failure) && (await RunAsync(leavesOut: false)).Request.FencedFailure?.GetType() != failure.GetType())
            return $"It throws {Outcome.Describe(failure)}";
        return Run.CompareRows((await RunAsync(leavesOut: true)).Rows, fenced.Rows) is { } rows ? $"It throws {Outcome.Describe(failure)}\n{rows}" : null;

        Task<Run> RunAsync(bool leavesOut) => runner.RunAsync(handler, new AllowedDifferences(fenced, leavesOut));
    }

    // 1
    public override async Task<object?> RunAsync(Call call)
    {
        RepeatRefusal(call);

        // 3. A second context is not refused if it finds nothing to change.
        if (IsInHandler && call.Step.Operation == Writes.Beside && fenced.Outcomes.ElementAtOrDefault(call.Request.Outcomes.Count) is { Value: "0" })
            return 0;

        // 3. A savepoint detects changes, as a save would.
        if (IsInHandler && (Blocks.Transactions.Contains(call.Step.Operation) || Blocks.Savepoints.Contains(call.Step.Operation)))
            _ = call.Db.ChangeTracker.Entries();

        // 4
        if (call.Step.Operation.End is null && fenced.Outcomes.ElementAtOrDefault(call.Request.Outcomes.Count) is { } next && KeyTrackedBy(call) is { } key
            && !next.Tracked.Contains(key))
        {
            _reload.DetachMissing(call.Db, key);
        }

        var value = await base.RunAsync(call);
        _reload.Note(call);
        return value;
    }

    public override void AfterBody(Call call)
    {
        // 2. The transaction around a failed handler may fail too.
        if (call.Request.IsCut && fenced.Failure is not null)
            throw new HandlerException();
        RepeatRefusal(call);
    }

    public override async Task LockAsync(Call call, bool isNested)
    {
        if (isNested)
        {
            await GuardAsync(call);
            await call.RunBodyAsync();
        }
        else if (leavesOutFailedHandler && call.Request.OuterLocks == fenced.Request.OuterLocks)
        {
            // 2
            call.Request.IsCut = true;
        }
        else
        {
            await RunHandlerAsync(call);
        }
    }

    // 3
    public override async Task<IDbContextTransaction> BeginAsync(Call call, IsolationLevel level) =>
        IsInHandler && call.Request.Transaction is { } around
            ? new DescribedSavepoint(around, call.Request.NewSavepointName())
            : await base.BeginAsync(call, level);

    // 1. After an error in a transaction, PostgreSQL refuses each command with 25P02. The driver itself refuses to join a TransactionScope.
    private static bool IsRefusal(Exception? failure) => Outcome.Causes(failure).Any(cause =>
        cause is DbException { SqlState: "25P02" } or System.Transactions.TransactionInDoubtException
        || cause.StackTrace?.Contains("Connection.EnlistTransaction", StringComparison.Ordinal) == true
        || (cause is InvalidOperationException && IsOfProduct(cause.TargetSite?.DeclaringType)));

    // An exception that was kept for later is first thrown by ExceptionDispatchInfo.
    private static bool IsOfProduct(Type? thrower) =>
        thrower == typeof(ExceptionDispatchInfo)
            || (thrower?.Assembly != typeof(Way).Assembly && thrower?.Namespace?.StartsWith("RedisLocking", StringComparison.Ordinal) == true);

    // 3, and 4: Find does not return an entity whose row is gone or hidden.
    private static bool MaySeeOtherValue(Step step) =>
        step.Operation == Reads.InSecondContext || step.Operation == Reads.Connection || step.Operation == Reads.Find;

    private static bool UndoesWrites(Outcome outcome) => outcome.Failure is null
        ? Blocks.RollsBack(outcome.Step) && outcome.Value != Blocks.Skipped
        : Blocks.Transactions.Contains(outcome.Step.Operation) || outcome.Step.Operation.Code.StartsWith(Writes.Save.Code, StringComparison.Ordinal);

    private static int? KeyTrackedBy(Call call) => call.Step.Operation == Changes.AddNew ? 10 + call.Number
        : call.Step.Operation.Code.StartsWith("item# =", StringComparison.Ordinal)
            || call.Request.Variables.GetValueOrDefault(call.Number) is null ? call.Number
        : null;

    private void RepeatRefusal(Call call)
    {
        if (fenced.Outcomes.ElementAtOrDefault(call.Request.Outcomes.Count) is { Failure: { } failure } next
            && ReferenceEquals(next.Step, call.Step) && IsRefusal(failure))
            ExceptionDispatchInfo.Throw(failure);
    }

    private async Task RunHandlerAsync(Call call)
    {
        var database = call.Db.Database;
        var (behavior, first) = (database.AutoTransactionBehavior, call.Request.Outcomes.Count);
        try
        {
            // 3
            database.AutoTransactionBehavior = AutoTransactionBehavior.WhenNeeded;
            await GuardAsync(call);
            await call.RunBodyAsync();

            // 5
            if (call.Request.Outcomes.Skip(first).Any(UndoesWrites))
                _reload.DropChangesAndRun(call.Db);
        }
        finally
        {
            database.AutoTransactionBehavior = behavior;
            _guards.Clear();
        }
    }

    // 4
    private async Task GuardAsync(Call call)
    {
        if (!_guards.Add(call.Number))
            return;

        await call.Db.SaveChangesAsync();
        _reload.Run(call.Db);
    }
}
