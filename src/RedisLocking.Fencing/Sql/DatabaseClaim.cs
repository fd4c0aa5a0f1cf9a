using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Data.Common;
using System.Runtime.CompilerServices;

namespace RedisLocking.Sql;

/// <summary>What one lease has claimed in one fence table, through any connection. It keeps the lease from waiting for itself.</summary>
internal sealed class DatabaseClaim
{
    private static readonly ConditionalWeakTable<ILockLease, ConcurrentDictionary<string, DatabaseClaim>> OfLease = [];

    private ImmutableList<RowHolder> _holders = [];

    /// <summary>Whether a context has recorded the token of the lease. A rollback might have undone that.</summary>
    public bool IsRecorded { get; set; }

    /// <summary>Whether a transaction has passed the guard of <see cref="SqlFence"/> with the lease.</summary>
    public bool HasGuarded { get; set; }

    /// <summary>A later lease of the same scope, if no other holder has used the database in between. Its claim counts for this one.</summary>
    public ILockLease? Successor { get; set; }

    public static DatabaseClaim Of(ILockLease single, DbConnection connection, SqlTable table) =>
        OfLease.GetOrCreateValue(single).GetOrAdd(table.PlaceOn(connection), static _ => new DatabaseClaim());

    /// <summary>The claims of the lease in all databases.</summary>
    public static IEnumerable<DatabaseClaim> AllOf(ILockLease single) =>
        OfLease.TryGetValue(single, out var claims) ? claims.Select(static claim => claim.Value) : [];

    public void Add(RowHolder holder) => ImmutableInterlocked.Update(
        ref _holders, static (holders, added) => holders.RemoveAll(other => added.Replaces(other) || !other.HoldsRow()).Add(added), holder);

    /// <summary>The transactions of other connections that have locked the row.</summary>
    public IEnumerable<RowHolder> HoldersBeside(DbConnection connection) => _holders.Where(holder => holder.Connection != connection && holder.HoldsRow());

    /// <summary>
    /// The same, as far as the server confirms it. A transaction may have failed, or have raised a row in another schema than that of this session.
    /// </summary>
    /// <exception cref="LockLostException">
    /// The server has ended such a transaction unnoticed. A later holder may then have a claim that is not committed, which no query shows.
    /// </exception>
    public async Task<List<RowHolder>> ConfirmHoldersBesideAsync(SqlSession session, SqlTable table, LockName name, CancellationToken cancellationToken)
    {
        List<RowHolder> confirmed = [];
        foreach (var holder in HoldersBeside(session.Connection))
        {
            var state = holder is { IsExclusive: true, Session: { } id } && table.Database?.DescribeSession is { } query
                ? await session.FindAsync(table.Fill(query), [new("@session", id)], cancellationToken).ConfigureAwait(false)
                : null;
            if (state is [false, _])
                throw new LockLostException(name, $"Work under lock '{name}' was refused: the database has ended the connection that had its claim.");
            if (state is not [_, false])
                confirmed.Add(holder);
        }

        return confirmed;
    }
}

/// <summary>A transaction that has locked the fence row of a lease.</summary>
/// <param name="Connection">Its connection.</param>
/// <param name="HoldsRow">Whether it still has the lock, as far as its driver knows.</param>
/// <param name="IsExclusive">Whether it has raised the row, so that no other transaction can lock it.</param>
/// <param name="IsAutomatic">Whether the application has not asked for the lock, and so cannot know that it would wait for it.</param>
/// <param name="Session">The server's id for its session, if that is known.</param>
internal sealed record RowHolder(DbConnection Connection, Func<bool> HoldsRow, bool IsExclusive, bool IsAutomatic, object? Session = null)
{
    public bool Replaces(RowHolder other) => (Connection, IsExclusive, IsAutomatic) == (other.Connection, other.IsExclusive, other.IsAutomatic);
}
