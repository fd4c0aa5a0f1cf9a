using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Finds the fenced handlers that the current flow runs in, so that its other contexts can be recognized.</summary>
internal static class FencedHandlers
{
    public static bool Any => RunningRequest.Find(static request => request.DatabaseState is TransactionWatch { HasHandler: true }) is not null;

    /// <summary>The fenced transaction that the context has joined with <c>UseTransaction</c>.</summary>
    public static TransactionWatch? JoinedBy(DbContext? context, DbTransaction? transaction) =>
        transaction is null ? null : Find(watch => !ReferenceEquals(watch.Context, context) && watch.Local == transaction);

    /// <summary>Whether a fenced handler runs in the database of the context. Then the context is in its transaction, or may not write.</summary>
    public static bool Covers(DbContext context) => Find(watch => watch.IsInDatabaseOf(context)) is not null;

    /// <summary>The fenced transaction of another context in the same database.</summary>
    public static TransactionWatch? Beside(DbContext context) => Find(watch => !ReferenceEquals(watch.Context, context) && watch.IsInDatabaseOf(context));

    /// <summary>Refuses a write that the fence would not cover, and that could wait for the handler's transaction.</summary>
    public static void ThrowIfBeside(DbContext? context, DbTransaction? transaction)
    {
        if (JoinedBy(context, transaction) is { } joined)
        {
            joined.ThrowIfFailed();
        }
        else if (context is not null && Beside(context)?.Context.GetType().Name is { } fenced)
        {
            var name = context.GetType().Name;
            throw new InvalidOperationException(
                $"{(name == fenced ? $"A second {name}" : name)} cannot write or begin a transaction inside a handler that is fenced with {fenced}, "
                + "because the fence would not cover it. "
                + $"Use the {fenced} of the request's scope, or join its transaction with SetDbConnection and UseTransaction.");
        }
    }

    private static TransactionWatch? Find(Func<TransactionWatch, bool> matches) =>
        RunningRequest.Find(request => request.DatabaseState is TransactionWatch { HasHandler: true } watch && matches(watch))
            ?.DatabaseState as TransactionWatch;
}
