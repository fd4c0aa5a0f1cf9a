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
    private readonly HashSet<int> _guardedLocks = [];
    private readonly ReferenceReload _reload = new();

    public override bool RetriesFaults => !IsInHandler;

    public override bool OwnsTransaction => true;

    private bool IsInHandler => _guardedLocks.Count > 0;

    /// <summary>Returns a description of a difference that isn't allowed, or null if there is none.</summary>
    public static async Task<string?> FindUnexpectedAsync(Runner runner, Handler handler, Run fencedRun, Run baselineRun)
    {
        var failure = fencedRun.Request.FencedFailure;

        // Difference 6: a commit through the driver must fail the handler, and must be its last write.
        if (fencedRun.Request.RowsOfEarlyCommit is { } committedRows)
        {
            return failure is null
                ? "The handler committed through the driver, but no exception was thrown."
                : Run.DescribeRowDifference(committedRows, fencedRun.Rows);
        }

        if (failure is null)
        {
            if (fencedRun.DescribeDifference(baselineRun, MaySeeOtherValue) is null)
                return null;

            var modelRun = await RunModelAsync(skipsHandler: false);
            return fencedRun.DescribeDifference(modelRun, MaySeeOtherValue);
        }

        // Any failure other than a rejection must also occur in the model.
        if (!IsRejection(failure))
        {
            var runWithHandler = await RunModelAsync(skipsHandler: false);
            if (runWithHandler.Request.FencedFailure?.GetType() != failure.GetType())
                return $"The handler threw an exception that the model doesn't throw: {Outcome.Describe(failure)}";
        }

        // Difference 2: the rows must be the same as if the failed handler had never run.
        var runWithoutHandler = await RunModelAsync(skipsHandler: true);
        var rowDifference = Run.DescribeRowDifference(runWithoutHandler.Rows, fencedRun.Rows);
        return rowDifference is null ? null : $"The rows are wrong after the handler threw {Outcome.Describe(failure)}\n{rowDifference}";

        Task<Run> RunModelAsync(bool skipsHandler) => runner.RunAsync(handler, new AllowedDifferences(fencedRun, skipsHandler));
    }

    public override async Task<object?> RunAsync(Call call)
    {
        // Difference 1: the model doesn't predict rejections, but copies them from the fenced run.
        ReplayRejection(call);
        var fencedOutcome = FindFencedOutcome(call);

        // Difference 3: a second context isn't rejected if it finds nothing to change.
        if (IsInHandler && call.Step.Operation == Writes.BuyInSecondContext && fencedOutcome is { Value: "0" })
            return 0;

        // Difference 3: a savepoint runs change detection, as a save would.
        var isTransactionOrSavepoint = Blocks.Transactions.Contains(call.Step.Operation) || Blocks.Savepoints.Contains(call.Step.Operation);
        if (IsInHandler && isTransactionOrSavepoint)
            _ = call.Db.ChangeTracker.Entries();

        // Difference 4: a reload can detach an item whose row is missing. If the fenced run no longer tracks this step's item, neither does the model.
        if (!call.Step.Operation.IsBlock && fencedOutcome is not null)
        {
            if (FindTrackedKey(call) is { } itemId && !fencedOutcome.TrackedItemIds.Contains(itemId))
                _reload.DetachMissing(call.Db, itemId);
        }

        var value = await base.RunAsync(call);
        _reload.TrackUndetectedChange(call);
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
        else if (skipsFailedHandler && call.Request.OuterLockCount == fenced.Request.OuterLockCount)
        {
            // Difference 2: skipping the handler that failed shows the rows without any of its writes.
            call.Request.SkipsRemainingSteps = true;
        }
        else
        {
            await RunHandlerAsync(call);
        }
    }

    // Difference 3: a transaction inside the handler's transaction is a savepoint.
    public override async Task<IDbContextTransaction> BeginAsync(Call call, IsolationLevel level)
    {
        if (IsInHandler && call.Request.Transaction is { } outer)
            return new ReferenceSavepoint(outer, call.Request.NewSavepointName());

        return await base.BeginAsync(call, level);
    }

    private static bool IsRejection(Exception? failure) => Outcome.GetCauses(failure).Any(IsRejectionCause);

    // Difference 1: besides the library, the database or the driver can reject a step.
    private static bool IsRejectionCause(Exception cause)
    {
        // After an error in a transaction, PostgreSQL rejects each command.
        if (cause is DbException { SqlState: SqlStates.InFailedTransaction } or System.Transactions.TransactionInDoubtException)
            return true;

        // The driver can fail to enlist in a TransactionScope.
        if (cause.StackTrace?.Contains("Connection.EnlistTransaction", StringComparison.Ordinal) == true)
            return true;

        return cause is InvalidOperationException && IsThrownByLibrary(cause.TargetSite?.DeclaringType);
    }

    private static bool IsThrownByLibrary(Type? thrower)
    {
        // A stored exception that is rethrown later has ExceptionDispatchInfo as its target site.
        if (thrower == typeof(ExceptionDispatchInfo))
            return true;

        var isTestCode = thrower?.Assembly == typeof(ExecutionMode).Assembly;
        return !isTestCode && thrower?.Namespace?.StartsWith("RedisLocking", StringComparison.Ordinal) == true;
    }

    // Difference 3 affects what a second context reads, and the state of the connection.
    // Difference 4 affects Find, which doesn't return an entity whose row is deleted or hidden.
    private static bool MaySeeOtherValue(Step step) =>
        step.Operation == Reads.InSecondContext || step.Operation == Reads.Connection || step.Operation == Reads.Find;

    private static bool UndoesWrites(Outcome outcome)
    {
        if (outcome.Failure is null)
            return Blocks.RollsBack(outcome.Step) && outcome.Value != Blocks.Skipped;

        // The prefix also matches the save with an injected fault.
        var isSave = outcome.Step.Operation.Code.StartsWith(Writes.Save.Code, StringComparison.Ordinal);
        return isSave || Blocks.Transactions.Contains(outcome.Step.Operation);
    }

    // Returns the ID of the item that the step can start to track, or null if the step uses an item that is already in its variable.
    private static int? FindTrackedKey(Call call)
    {
        if (call.Step.Operation == Changes.AddNew)
            return Changes.NewItemIdOffset + call.Number;

        var assignsVariable = call.Step.Operation.Code.StartsWith("item# =", StringComparison.Ordinal);
        var isVariableUnset = call.Request.Variables.GetValueOrDefault(call.Number) is null;
        return assignsVariable || isVariableUnset ? call.Number : null;
    }

    // Returns the outcome of the fenced run at the position that this run has reached, or null if the fenced run stopped sooner.
    private Outcome? FindFencedOutcome(Call call) => fenced.Outcomes.ElementAtOrDefault(call.Request.Outcomes.Count);

    private void ReplayRejection(Call call)
    {
        var fencedOutcome = FindFencedOutcome(call);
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
            // Difference 3: each save is atomic, even if the application has turned off automatic transactions.
            database.AutoTransactionBehavior = AutoTransactionBehavior.WhenNeeded;
            await GuardAsync(call);
            await call.RunBodyAsync();

            // Difference 5: after a failed save or a rollback, the remaining changes are dropped.
            if (call.Request.Outcomes.Skip(firstOutcome).Any(UndoesWrites))
                _reload.DropChangesAndReload(call.Db);
        }
        finally
        {
            database.AutoTransactionBehavior = behavior;
            _guardedLocks.Clear();
        }
    }

    // Difference 4: the first guard of each lock saves the pending changes and reloads the entities.
    private async Task GuardAsync(Call call)
    {
        if (!_guardedLocks.Add(call.Number))
            return;

        await call.Db.SaveChangesAsync();
        _reload.ReloadEntities(call.Db);
    }
}
