using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Records that an async flow is inside a fenced handler, so that the other contexts of the flow can be recognized.</summary>
internal sealed class FencedFlow : IDisposable
{
    private static readonly AsyncLocal<FencedFlow?> Innermost = new();

    private readonly FencedFlow? _around = Innermost.Value;
    private readonly string? _connectionString;

    // Work that the handler did not await keeps this object, and must not keep the context.
    private volatile TransactionWatch? _watch;

    /// <summary>Call it in the <c>async</c> method that calls the handler.</summary>
    public FencedFlow(TransactionWatch watch)
    {
        _watch = watch;
        _connectionString = watch.Context.Database.GetConnectionString();
        Innermost.Value = this;
    }

    public static bool IsInside => Innermost.Value is not null;

    /// <summary>The fenced transaction that another context has joined with <c>UseTransaction</c>.</summary>
    public static TransactionWatch? SharedBy(DbContext? context, DbTransaction? transaction)
    {
        for (var flow = Innermost.Value; flow is not null && transaction is not null; flow = flow._around)
        {
            if (flow._watch is { HasHandler: true } watch && !ReferenceEquals(watch.Context, context) && watch.Local == transaction)
                return watch;
        }

        return null;
    }

    /// <summary>Whether a fenced handler runs in the database of the context. Then the context is in its transaction, or may not write.</summary>
    public static bool Covers(DbContext context)
    {
        for (var flow = Innermost.Value; flow is not null; flow = flow._around)
        {
            if (flow._watch is { HasHandler: true } watch && flow.IsInDatabase(watch, context))
                return true;
        }

        return false;
    }

    /// <summary>Refuses a write that the fence would not cover, and that could wait for the handler's own transaction.</summary>
    public static void ThrowIfBeside(DbContext? context, DbTransaction? transaction)
    {
        if (SharedBy(context, transaction) is { } shared)
        {
            shared.ThrowIfFailed();
            return;
        }

        for (var flow = Innermost.Value; flow is not null && context is not null; flow = flow._around)
        {
            if (flow._watch is { HasHandler: true, Context: var fenced } watch && !ReferenceEquals(fenced, context) && flow.IsInDatabase(watch, context))
            {
                throw new InvalidOperationException(
                    $"A second {context.GetType().Name} cannot write or begin a transaction inside a handler that is fenced with {fenced.GetType().Name}, because the fence would not cover it. "
                    + $"Use the {fenced.GetType().Name} of the request's scope, or join its transaction with SetDbConnection and UseTransaction.");
            }
        }
    }

    public void Dispose() => _watch = null;

    private bool IsInDatabase(TransactionWatch watch, DbContext context) =>
        watch.Context.GetType() == context.GetType() || (_connectionString is not null && _connectionString == context.Database.GetConnectionString());
}
