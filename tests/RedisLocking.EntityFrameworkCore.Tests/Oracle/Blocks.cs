using System.Transactions;
using Microsoft.EntityFrameworkCore.Storage;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Defines the operations that contain a body of other steps.</summary>
internal static class Blocks
{
    /// <summary>The result of a savepoint step outside of a transaction.</summary>
    public const string Skipped = "skipped";

    public static Operation Lock { get; } = Operation.Block("Send([Locked(\"lock#\")] request) =>", "}", call => call.Request.LockAsync(call));

    /// <summary>Gets a variant of <see cref="Lock"/> that isn't <c>[Fenced]</c> if it's nested in another request.</summary>
    public static Operation LockOnly { get; } = Lock with { Code = "Send([Locked(\"lock#\") /* not [Fenced] if nested */] request) =>" };

    public static Operation Catch { get; } = Operation.Block("try", "} catch { }", async call =>
    {
        try
        {
            await call.RunBodyAsync();
        }
        catch (Exception) when (!call.Request.SkipsRemainingSteps)
        {
            // The failing step has already recorded the exception.
        }
    });

    public static Operation Commit { get; } = Transaction("} transaction.Commit~();", CommitAsync);

    public static Operation RepeatableRead { get; } = Transaction("} transaction.Commit~();", CommitAsync, IsolationLevel.RepeatableRead);

    public static Operation CommitWithoutEf { get; } = Transaction("} transaction.GetDbTransaction().Commit~();", async (call, transaction) =>
    {
        await call.InvokeAsync(transaction.GetDbTransaction().Commit, transaction.GetDbTransaction().CommitAsync);
        call.Request.OnCommitWithoutEf();
    });

    public static Operation Rollback { get; } =
        Transaction("} transaction.Rollback~();", (call, transaction) => call.InvokeAsync(transaction.Rollback, transaction.RollbackAsync));

    public static Operation NoCommit { get; } = Transaction("} // no commit", (_, _) => Task.CompletedTask);

    public static Operation[] Transactions { get; } =
    [
        Commit,
        CommitWithoutEf,
        Transaction("} db.Database.CommitTransaction~();", (call, transaction) => transaction is ReferenceSavepoint
            ? CommitAsync(call, transaction)
            : call.InvokeAsync(call.Db.Database.CommitTransaction, call.Db.Database.CommitTransactionAsync)),
        RepeatableRead,
        Rollback,
        NoCommit,
    ];

    public static Operation ReleasedSavepoint { get; } = Savepoint(releases: true);

    public static Operation RolledBackSavepoint { get; } = Savepoint(releases: false);

    public static Operation[] Savepoints { get; } = [ReleasedSavepoint, RolledBackSavepoint];

    // SQLite supports neither of these TransactionScope operations.
    public static Operation CompletedScope { get; } = Scope(completes: true);

    public static Operation AbandonedScope { get; } = Scope(completes: false);

    public static bool RollsBack(Step step) => step.Operation == Rollback || step.Operation == NoCommit || step.Operation == RolledBackSavepoint;

    private static Task CommitAsync(Call call, IDbContextTransaction transaction) => call.InvokeAsync(transaction.Commit, transaction.CommitAsync);

    private static Operation Transaction(string end, Func<Call, IDbContextTransaction, Task> endAsync, IsolationLevel level = IsolationLevel.Unspecified)
    {
        var levelArgument = level == IsolationLevel.Unspecified ? "" : level.ToString();
        return InStrategy($"using (var transaction = db.Database.BeginTransaction~({levelArgument}))", end, async call =>
        {
            var request = call.Request;
            var outer = request.Transaction;
            var transaction = await request.Mode.BeginAsync(call, level);
            request.Transaction = transaction;
            try
            {
                await call.RunBodyAsync();
                await endAsync(call, transaction);
            }
            finally
            {
                request.Transaction = outer;
                await call.InvokeAsync(transaction.Dispose, _ => transaction.DisposeAsync().AsTask());
            }
        });
    }

    private static Operation Scope(bool completes) => InStrategy("using (var scope = new TransactionScope())", FormatScopeEnd(completes), async call =>
    {
        var options = new TransactionOptions { IsolationLevel = System.Transactions.IsolationLevel.ReadCommitted };
        using var scope = new TransactionScope(TransactionScopeOption.Required, options, TransactionScopeAsyncFlowOption.Enabled);
        await call.RunBodyAsync();
        if (completes)
            scope.Complete();
    });

    private static string FormatScopeEnd(bool completes) => completes ? "} scope.Complete();" : "}";

    // A retrying strategy allows a transaction only inside its delegate, which it retries after a transient error.
    private static Operation InStrategy(string code, string end, Func<Call, Task> runAsync) => Operation.Block(code, end, call =>
        call.Db.Database.CreateExecutionStrategy().ExecuteAsync(() => call.Request.Pause.InTransactionAsync(() => runAsync(call))));

    private static Operation Savepoint(bool releases) => new(
        "transaction?.CreateSavepoint~(name);",
        async call =>
        {
            var transaction = call.Request.Transaction;
            var name = call.Request.NewSavepointName();
            if (transaction is not null)
                await call.InvokeAsync(() => transaction.CreateSavepoint(name), token => transaction.CreateSavepointAsync(name, token));

            await call.RunBodyAsync();
            if (transaction is null)
                return Skipped;

            if (releases)
                await call.InvokeAsync(() => transaction.ReleaseSavepoint(name), token => transaction.ReleaseSavepointAsync(name, token));
            else
                await call.InvokeAsync(() => transaction.RollbackToSavepoint(name), token => transaction.RollbackToSavepointAsync(name, token));
            return null;
        },
        releases ? "} transaction?.ReleaseSavepoint~(name);" : "} transaction?.RollbackToSavepoint~(name);");
}
