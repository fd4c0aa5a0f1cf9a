using System.Data;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Guards;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>A transaction of the database. It tells its watch when the owner ends it, and a fenced handler cannot end it.</summary>
internal sealed class OuterTransaction(IDbContextTransaction inner, IRelationalConnection connection) : WrappedTransaction(inner)
{
    private readonly Stack<IAsyncDisposable> _idleLimits = [];

    protected override TransactionWatch? Watch => TransactionWatch.Find(connection.Context) is { } watch && watch.IsOf(Inner) ? watch : null;

    /// <summary>Keeps the connection open beyond the end of the transaction, and then takes the limit off it.</summary>
    public void RemoveAtEnd(IAsyncDisposable idleLimit)
    {
        if (_idleLimits.Count == 0)
            connection.Open();
        _idleLimits.Push(idleLimit);
    }

    public override void Commit()
    {
        BeforeCommit();
        Inner.Commit();
        Dispose();
    }

    public override async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        BeforeCommit();
        await Inner.CommitAsync(cancellationToken).ConfigureAwait(false);
        await DisposeAsync().ConfigureAwait(false);
    }

    // The rollback of a transaction that has failed may throw, which would hide the reason.
    public override void Rollback()
    {
        if (!EndWatch())
            Inner.Rollback();
        Dispose();
    }

    public override async Task RollbackAsync(CancellationToken cancellationToken = default)
    {
        if (!EndWatch())
            await Inner.RollbackAsync(cancellationToken).ConfigureAwait(false);
        await DisposeAsync().ConfigureAwait(false);
    }

    public override void Dispose()
    {
        EndWatch();
        try
        {
            Inner.Dispose();
        }
        finally
        {
            RemoveIdleLimitsAsync().GetAwaiter().GetResult();
        }
    }

    public override async ValueTask DisposeAsync()
    {
        EndWatch();
        try
        {
            await Inner.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            await RemoveIdleLimitsAsync().ConfigureAwait(false);
        }
    }

    private async Task RemoveIdleLimitsAsync()
    {
        if (_idleLimits.Count == 0)
            return;

        while (_idleLimits.TryPop(out var limit))
            await limit.DisposeAsync().ConfigureAwait(false);
        var isLost = connection.DbConnection.State != ConnectionState.Open;
        await connection.CloseAsync().ConfigureAwait(false);

        // MySql.Data cannot use a connection object again that the limit has ended, and a pooled context would keep it. EF now creates a new one.
        if (isLost)
            await connection.DisposeAsync().ConfigureAwait(false);
    }

    private void BeforeCommit()
    {
        if (Watch is not { } watch)
            return;
        if (watch.HasHandler)
            watch.Fail(EndedByHandler());
        watch.ThrowIfFailed();

        // Interceptors of the application may use the context after the commit.
        watch.End();
    }

    /// <summary>Returns whether the transaction has failed.</summary>
    private bool EndWatch()
    {
        if (Watch is not { } watch)
            return false;

        if (watch.HasHandler)
            watch.Fail(EndedByHandler());
        else
            watch.End();
        return watch.HasFailed;
    }

    private InvalidOperationException EndedByHandler() => new(
        $"A fenced handler cannot end the transaction of {connection.Context.GetType().Name} that it runs in. Return to commit it, or throw to roll it back. "
        + "The handler may end a transaction that it has begun itself.");
}
