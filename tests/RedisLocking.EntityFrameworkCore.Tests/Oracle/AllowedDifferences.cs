using System.Data;
using System.Data.Common;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>
/// Models plain EF Core plus the only differences that the docs allow for a <c>[Fenced]</c> handler:
/// <list type="number">
/// <item>The handler can reject a step or its commit with an exception that explains why.</item>
/// <item>If it throws, none of its writes are committed.</item>
/// <item>It has one transaction: inner ones are savepoints, a save is atomic, nothing is retried, and a second context sees no write.</item>
/// <item>Each guard saves the pending changes, and reloads the entities whose rows have changed.</item>
/// <item>After a failed save or a rollback, the changes that are left at its end are dropped, and the entities are reloaded.</item>
/// <item>If it commits through the driver, it fails, and writes nothing more.</item>
/// </list>
/// </summary>
/// <param name="fenced">The run with <c>[Fenced]</c>, whose rejections are replayed.</param>
/// <param name="skipsFailedHandler">Whether the request stops before the handler that has thrown.</param>
internal sealed class AllowedDifferences(Run fenced, bool skipsFailedHandler) : ExecutionMode(Fencing.None)
{
    private readonly HashSet<int> _guards = [];
    private readonly ReferenceReload _reload = new();

    public override bool RetriesFaults => !IsInHandler;

    public override bool OwnsTransaction => true;

    private bool IsInHandler => _guards.Count > 0;

    /// <summary>Returns a description of a difference that isn't allowed, or null if there is none.</summary>
    public static async Task<string?> FindUnexpectedAsync(Runner runner, Handler handler, Run fenced, Run plain)
    {
        // Difference 6.
        if (fenced.Request.RowsOfEarlyCommit is { } committed)
            return fenced.Request.FencedFailure is null ? "It has not reported its early commit." : Run.CompareRows(committed, fenced.Rows);
        if (fenced.Request.FencedFailure is not { } failure)
        {
            if (fenced.Compare(plain, MaySeeOtherValue) is null)
                return null;

            var expected = await RunModelAsync(skipsHandler: false);
            return fenced.Compare(expected, MaySeeOtherValue);
        }

        if (!IsRejection(failure))
        {
            var withHandler = await RunModelAsync(skipsHandler: false);
            if (withHandler.Request.FencedFailure?.GetType() != failure.GetType())
                return $"It throws {Outcome.Describe(failure)}";
        }

        var withoutHandler = await RunModelAsync(skipsHandler: true);
        var rowDifference = Run.CompareRows(withoutHandler.Rows, fenced.Rows);
        return rowDifference is null ? null : $"It throws {Outcome.Describe(failure)}\n{rowDifference}";

        Task<Run> RunModelAsync(bool skipsHandler) => runner.RunAsync(handler, new AllowedDifferences(fenced, skipsHandler));
    }

    // Difference 1.
    public override async Task<object?> RunAsync(Call call)
    {
        ReplayRejection(call);
        var fencedOutcome = fenced.Outcomes.ElementAtOrDefault(call.Request.Outcomes.Count);

        // Difference 3: a second context isn't rejected if it finds nothing to change.
        if (IsInHandler && call.Step.Operation == Writes.BuyInSecondContext && fencedOutcome is { Value: "0" })
            return 0;

        // Difference 3: a savepoint runs change detection, as a save would.
        if (IsInHandler && (Blocks.Transactions.Contains(call.Step.Operation) || Blocks.Savepoints.Contains(call.Step.Operation)))
            _ = call.Db.ChangeTracker.Entries();

        // Difference 4.
        var isStatement = call.Step.Operation.End is null;
        if (isStatement && fencedOutcome is not null && FindTrackedKey(call) is { } key && !fencedOutcome.Tracked.Contains(key))
            _reload.DetachMissing(call.Db, key);

        var value = await base.RunAsync(call);
        _reload.Track(call);
        return value;
    }

    public override void AfterBody(Call call)
    {
        // Difference 2: the transaction around a failed handler can also fail.
        if (call.Request.SkipsRemainingSteps && fenced.Failure is not null)
            throw new HandlerException();
        ReplayRejection(call);
    }

    public override async Task LockAsync(Call call, bool isNested)
    {
        if (isNested)
        {
            await GuardAsync(call);
            await call.RunBodyAsync();
        }
        else if (skipsFailedHandler && call.Request.OuterLocks == fenced.Request.OuterLocks)
        {
            // Difference 2.
            call.Request.SkipsRemainingSteps = true;
        }
        else
        {
            await RunHandlerAsync(call);
        }
    }

    // Difference 3.
    public override async Task<IDbContextTransaction> BeginAsync(Call call, IsolationLevel level)
    {
        if (IsInHandler && call.Request.Transaction is { } outer)
            return new ReferenceSavepoint(outer, call.Request.NewSavepointName());

        return await base.BeginAsync(call, level);
    }

    // Difference 1. After an error in a transaction, PostgreSQL rejects each command with 25P02. The driver itself can fail to enlist in a TransactionScope.
    private static bool IsRejection(Exception? failure) => Outcome.GetCauses(failure).Any(cause =>
        cause is DbException { SqlState: "25P02" } or System.Transactions.TransactionInDoubtException
        || cause.StackTrace?.Contains("Connection.EnlistTransaction", StringComparison.Ordinal) == true
        || (cause is InvalidOperationException && IsThrownByLibrary(cause.TargetSite?.DeclaringType)));

    // A stored exception that is rethrown later has ExceptionDispatchInfo as its target site.
    private static bool IsThrownByLibrary(Type? thrower) =>
        thrower == typeof(ExceptionDispatchInfo)
            || (thrower?.Assembly != typeof(ExecutionMode).Assembly && thrower?.Namespace?.StartsWith("RedisLocking", StringComparison.Ordinal) == true);

    // Differences 3 and 4. Find doesn't return an entity whose row is deleted or hidden.
    private static bool MaySeeOtherValue(Step step) =>
        step.Operation == Reads.InSecondContext || step.Operation == Reads.Connection || step.Operation == Reads.Find;

    private static bool UndoesWrites(Outcome outcome) => outcome.Failure is null
        ? Blocks.RollsBack(outcome.Step) && outcome.Value != Blocks.Skipped
        : Blocks.Transactions.Contains(outcome.Step.Operation) || outcome.Step.Operation.Code.StartsWith(Writes.Save.Code, StringComparison.Ordinal);

    private static int? FindTrackedKey(Call call)
    {
        if (call.Step.Operation == Changes.AddNew)
            return Changes.NewItemIdOffset + call.Number;

        var assignsVariable = call.Step.Operation.Code.StartsWith("item# =", StringComparison.Ordinal);
        var isVariableUnset = call.Request.Variables.GetValueOrDefault(call.Number) is null;
        return assignsVariable || isVariableUnset ? call.Number : null;
    }

    private void ReplayRejection(Call call)
    {
        var fencedOutcome = fenced.Outcomes.ElementAtOrDefault(call.Request.Outcomes.Count);
        if (fencedOutcome is { Failure: { } failure } && ReferenceEquals(fencedOutcome.Step, call.Step) && IsRejection(failure))
            ExceptionDispatchInfo.Throw(failure);
    }

    private async Task RunHandlerAsync(Call call)
    {
        var database = call.Db.Database;
        var behavior = database.AutoTransactionBehavior;
        var firstOutcome = call.Request.Outcomes.Count;
        try
        {
            // Difference 3.
            database.AutoTransactionBehavior = AutoTransactionBehavior.WhenNeeded;
            await GuardAsync(call);
            await call.RunBodyAsync();

            // Difference 5.
            if (call.Request.Outcomes.Skip(firstOutcome).Any(UndoesWrites))
                _reload.DropChangesAndRun(call.Db);
        }
        finally
        {
            database.AutoTransactionBehavior = behavior;
            _guards.Clear();
        }
    }

    // Difference 4.
    private async Task GuardAsync(Call call)
    {
        if (!_guards.Add(call.Number))
            return;

        await call.Db.SaveChangesAsync();
        _reload.Run(call.Db);
    }
}
