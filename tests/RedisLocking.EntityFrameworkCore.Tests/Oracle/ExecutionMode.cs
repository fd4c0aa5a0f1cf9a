using System.Data;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

internal enum Fencing
{
    /// <summary>Plain EF Core, without locks.</summary>
    None,

    /// <summary><c>[Locked]</c> and <c>[Fenced]</c>.</summary>
    FencedAttribute,

    /// <summary><c>[Locked]</c> and <c>GuardOwnTransactions</c>.</summary>
    OwnTransactions,
}

/// <summary>Determines how a request runs its locked steps and begins its transactions.</summary>
internal class ExecutionMode(Fencing fencing)
{
    public Fencing Fencing => fencing;

    /// <summary>Gets a value indicating whether an outermost locked step runs as one transaction.</summary>
    public virtual bool OwnsTransaction => fencing == Fencing.FencedAttribute;

    public virtual bool RetriesFaults => true;

    public static Task SendAsync(IServiceProvider scope, bool isFenced, int number, Func<Task> work) =>
        scope.GetRequiredService<IMessageLocks>().RunAsync(isFenced ? new FencedRequest(number) : new LockedRequest(number), scope, _ => work());

    public virtual Task LockAsync(Call call, bool isNested)
    {
        var isFenced = fencing == Fencing.FencedAttribute && !(isNested && call.Step.Operation == Blocks.LockOnly);
        return fencing == Fencing.None ? call.RunBodyAsync() : SendAsync(call.Request.Scope, isFenced, call.Number, call.RunBodyAsync);
    }

    public virtual async Task<IDbContextTransaction> BeginAsync(Call call, IsolationLevel level) =>
        call.Step.IsAsync ? await call.Db.Database.BeginTransactionAsync(level) : call.Db.Database.BeginTransaction(level);

    public virtual Task<object?> RunAsync(Call call) => call.Step.Operation.RunAsync(call);

    public virtual void AfterBody(Call call)
    {
    }

    [Locked("lock{Number}", ShareHeld = true)]
    private sealed record LockedRequest(int Number);

    [Locked("lock{Number}", ShareHeld = true), Fenced<OracleDb>]
    private sealed record FencedRequest(int Number);
}

/// <summary>
/// Models plain EF Core plus the only difference that <c>GuardOwnTransactions</c> makes without a second holder: change detection runs when a locked request
/// completes. That matters if the application undoes a change later.
/// </summary>
internal sealed class DetectChangesAfterLockMode() : ExecutionMode(Fencing.None)
{
    public override async Task LockAsync(Call call, bool isNested)
    {
        try
        {
            await base.LockAsync(call, isNested);
        }
        finally
        {
            _ = call.Db.ChangeTracker.Entries();
        }
    }
}
