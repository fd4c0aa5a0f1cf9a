using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Data.Common;
using System.Runtime.CompilerServices;

namespace RedisLocking.Sql;

/// <summary>
/// Tracks what one lease has recorded and locked in one fence table, across all connections. This prevents the lease's transactions from deadlocking with
/// each other.
/// </summary>
internal sealed class LeaseFenceState
{
    private static readonly ConditionalWeakTable<ILockLease, ConcurrentDictionary<string, LeaseFenceState>> ByLease = [];

    private ImmutableList<RowHolder> _holders = [];

    /// <summary>Whether a context has recorded the token of the lease. A rollback might have undone that.</summary>
    public bool IsRecorded { get; set; }

    /// <summary>Whether a transaction has passed the guard of <see cref="SqlFence"/> with the lease.</summary>
    public bool HasGuarded { get; set; }

    /// <summary>
    /// Gets or sets a newer lease of the same scope, if no other holder has used the database in between. Its token is checked instead of this lease's.
    /// </summary>
    public ILockLease? Successor { get; set; }

    public static LeaseFenceState GetOrCreate(ILockLease single, DbConnection connection, SqlTable table) =>
        ByLease.GetOrCreateValue(single).GetOrAdd(table.GetLocation(connection), static _ => new LeaseFenceState());

    /// <summary>Returns the state of the lease in every fence table that it has used.</summary>
    public static IEnumerable<LeaseFenceState> GetAll(ILockLease single) =>
        ByLease.TryGetValue(single, out var claims) ? claims.Select(static claim => claim.Value) : [];

    public void Add(RowHolder holder) => ImmutableInterlocked.Update(
        ref _holders, static (holders, added) => holders.RemoveAll(other => added.Replaces(other) || !other.HoldsRow()).Add(added), holder);

    /// <summary>Returns the transactions on other connections that have locked the row.</summary>
    public IEnumerable<RowHolder> GetOtherHolders(DbConnection connection) => _holders.Where(holder => holder.Connection != connection && holder.HoldsRow());

    /// <summary>
    /// Returns the results of <see cref="GetOtherHolders"/> that the database server confirms. A transaction might have failed, or might have written a row in
    /// a different schema than this session uses.
    /// </summary>
    /// <exception cref="LockLostException">
    /// The database server has terminated such a transaction without the driver detecting it. A newer holder might then have an uncommitted token, which no
    /// query can see.
    /// </exception>
    public async Task<List<RowHolder>> ConfirmOtherHoldersAsync(SqlSession session, SqlTable table, LockName name, CancellationToken cancellationToken)
    {
        List<RowHolder> confirmed = [];
        foreach (var holder in GetOtherHolders(session.Connection))
        {
            var state = holder is { IsExclusive: true, Session: { } id } && table.Database?.DescribeSession is { } query
                ? await session.FindAsync(table.Fill(query), [new("@session", id)], cancellationToken).ConfigureAwait(false)
                : null;
            if (state is [false, _])
            {
                throw new LockLostException(
                    name, $"Work under lock '{name}' was rejected because the database terminated the connection that had locked its fence row.");
            }

            if (state is not [_, false])
                confirmed.Add(holder);
        }

        return confirmed;
    }
}

/// <summary>Represents a transaction that has locked the fence row of a lease.</summary>
/// <param name="Connection">The connection of the transaction.</param>
/// <param name="HoldsRow">Returns whether the transaction still has the row lock, as far as its driver knows.</param>
/// <param name="IsExclusive">Whether the transaction has written the row, so that no other transaction can lock it.</param>
/// <param name="IsAutomatic">
/// Whether the library locked the row implicitly, so that the application can't know that another transaction would wait for it.
/// </param>
/// <param name="Session">The ID of the database session, if it's known.</param>
internal sealed record RowHolder(DbConnection Connection, Func<bool> HoldsRow, bool IsExclusive, bool IsAutomatic, object? Session = null)
{
    public bool Replaces(RowHolder other) => (Connection, IsExclusive, IsAutomatic) == (other.Connection, other.IsExclusive, other.IsAutomatic);
}
