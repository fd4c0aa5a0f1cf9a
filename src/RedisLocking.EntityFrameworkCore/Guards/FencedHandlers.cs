using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Finds the <c>[Fenced]</c> handlers of the current async flow, so that commands of other contexts can be related to their transactions.</summary>
internal static class FencedHandlers
{
    public static bool IsAnyRunning => RunningRequest.Find(static request => request is FencedHandlerRequest { Guarded.HasHandler: true }) is not null;

    /// <summary>Returns the fenced transaction that the context has joined with <c>UseTransaction</c>, or null.</summary>
    public static GuardedTransaction? FindJoined(DbContext? context, DbTransaction? transaction) =>
        transaction is null ? null : Find((context, transaction), IsJoinedBy);

    /// <summary>
    /// Returns whether a <c>[Fenced]</c> handler is running in the context's database. If so, the context can write only in that handler's transaction.
    /// </summary>
    public static bool IsRunningInDatabaseOf(DbContext context) => Find(context, static (guarded, context) => guarded.IsInDatabaseOf(context)) is not null;

    /// <summary>Returns the fenced transaction of another context in the same database, or null.</summary>
    public static GuardedTransaction? FindInOtherContext(DbContext context) =>
        Find(context, static (guarded, context) => !ReferenceEquals(guarded.Context, context) && guarded.IsInDatabaseOf(context));

    /// <summary>Rejects a write outside of the handler's transaction. The fence wouldn't cover it, and it could deadlock with that transaction.</summary>
    public static void ThrowIfOutsideFencedTransaction(DbContext? context, DbTransaction? transaction)
    {
        if (FindJoined(context, transaction) is { } joined)
        {
            joined.ThrowIfFailed();
            return;
        }

        if (context is null || FindInOtherContext(context) is not { } other)
            return;

        var fencedContextName = other.Context.GetType().Name;
        var contextName = context.GetType().Name;
        var subject = contextName == fencedContextName ? $"A second {contextName}" : contextName;
        throw new InvalidOperationException(
            $"{subject} cannot write or begin a transaction inside a handler that is fenced with {fencedContextName}, because the fence would not cover it. "
            + $"Use the {fencedContextName} of the request's scope, or join its transaction with SetDbConnection and UseTransaction.");
    }

    private static bool IsJoinedBy(GuardedTransaction guarded, (DbContext? Context, DbTransaction Transaction) other) =>
        !ReferenceEquals(guarded.Context, other.Context) && guarded.DriverTransaction == other.Transaction;

    // This runs multiple times for each command, so it allocates only while a handler is running.
    private static GuardedTransaction? Find<TState>(TState state, Func<GuardedTransaction, TState, bool> matches)
    {
        if (!IsAnyRunning)
            return null;

        foreach (var request in RunningRequest.InCurrentFlow())
        {
            if (request is FencedHandlerRequest { Guarded: { HasHandler: true } guarded } && matches(guarded, state))
                return guarded;
        }

        return null;
    }
}
