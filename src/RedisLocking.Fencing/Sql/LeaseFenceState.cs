using System.Collections.Immutable;
using System.Data.Common;

namespace RedisLocking.Sql;

/// <summary>
/// Tracks, for one lease and one fence table, whether the lease's fencing token has been recorded and which transactions have locked its row. The state is
/// shared by all connections, so that the transactions of one lease can avoid deadlocking with each other. Such a transaction is called a holder of the row.
/// </summary>
/// <param name="location">Identifies the fence table among all databases.</param>
internal sealed class LeaseFenceState(string location) : ILeaseState
{
    private ImmutableList<RowHolder> _holders = [];

    public string Key => location;

    /// <summary>Gets whether an EF Core context has recorded the lease's fencing token. It remains true even if that write is rolled back.</summary>
    public bool IsRecorded { get; private set; }

    /// <summary>Gets whether <see cref="SqlFence"/> has accepted the lease in at least one transaction.</summary>
    public bool HasGuarded { get; private set; }

    /// <summary>
    /// Gets a later lease on the same lock from the same service scope, whose fencing token is checked instead of this lease's. It's set only if no
    /// other holder has recorded a token in between, or if this lease's token was never recorded.
    /// </summary>
    public ILockLease? Successor { get; private set; }

    public static LeaseFenceState GetOrCreate(ILockLease singleLockLease, DbConnection connection, SqlTable table)
    {
        var tableLocation = table.GetLocation(connection);
        var states = LeaseStates.From(singleLockLease);
        return states.Find<LeaseFenceState>(tableLocation) ?? states.GetOrAdd(new LeaseFenceState(tableLocation));
    }

    public void OnRecorded() => IsRecorded = true;

    public void OnGuarded() => HasGuarded = true;

    public void OnReplacedBy(ILockLease successor) => Successor = successor;

    /// <summary>Adds a transaction that has locked the row, and removes those that no longer have their row lock.</summary>
    public void Add(RowHolder holder) => ImmutableInterlocked.Update(
        ref _holders, static (holders, added) => holders.RemoveAll(other => added.Replaces(other) || !other.HoldsRow()).Add(added), holder);

    /// <summary>Returns the transactions on other connections that have locked the row.</summary>
    public RowHolder[] GetOtherHolders(DbConnection connection)
    {
        // This runs for each lock before each commit, so it allocates only if there is another holder.
        RowHolder[] others = [];
        foreach (var holder in _holders)
        {
            if (holder.Connection != connection && holder.HoldsRow())
                others = [.. others, holder];
        }

        return others;
    }

    /// <summary>
    /// Returns the results of <see cref="GetOtherHolders"/>, except for transactions that, according to the database server, haven't written to this table.
    /// Such a transaction might have failed, or might have written to a table in a different schema than this session uses. Only an exclusive holder with a
    /// session ID can be verified, and only on PostgreSQL. All others are returned unverified.
    /// </summary>
    /// <exception cref="LockLostException">
    /// The database server has terminated one of the verified transactions without the driver detecting it. A newer lock holder might then have written a
    /// fencing token that isn't committed yet, and that no query can see.
    /// </exception>
    public async Task<List<RowHolder>> ConfirmOtherHoldersAsync(SqlSession session, SqlTable table, LockName name, CancellationToken cancellationToken)
    {
        List<RowHolder> confirmed = [];
        foreach (var holder in GetOtherHolders(session.Connection))
        {
            object[]? row = null;
            var query = table.Database?.DescribeSession;
            if (query is not null && holder is { IsExclusive: true, SessionId: { } id })
                row = await session.FindAsync(table.Fill(query), [new("@session", id)], cancellationToken).ConfigureAwait(false);

            // The two columns indicate whether the session exists and whether it has written to the table. If there's no row, the holder can't be verified
            // and is assumed to still have its row lock.
            var isTerminated = row is [false, _];
            var hasNotWrittenTable = row is [_, false];
            if (isTerminated)
            {
                throw new LockLostException(
                    name, $"Work under lock '{name}' was rejected because the database terminated the connection that had locked its fence row.");
            }

            if (!hasNotWrittenTable)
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
/// Whether the library locked the row implicitly, so that the application can't know that another transaction would wait for it. <see cref="SqlFence"/> relies
/// on such a row lock instead of waiting for it.
/// </param>
/// <param name="SessionId">The ID of the database session, if it's known.</param>
internal sealed record RowHolder(DbConnection Connection, Func<bool> HoldsRow, bool IsExclusive, bool IsAutomatic, object? SessionId = null)
{
    /// <summary>Returns whether the other holder is the same kind of row lock on the same connection, so that only this one needs to be tracked.</summary>
    public bool Replaces(RowHolder other) => Connection == other.Connection && IsExclusive == other.IsExclusive && IsAutomatic == other.IsAutomatic;
}
