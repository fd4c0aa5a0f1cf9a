using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.Mongo;

namespace RedisLocking;

/// <summary>
/// Lets MongoDB refuse the transactions of a holder that has lost its lock without noticing it. A collection contains, for each lock, the latest
/// lease that has written. Earlier leases are refused. Immutable and thread-safe.
/// </summary>
/// <remarks>It needs a replica set or a sharded cluster. <see cref="FencedDocumentExtensions"/> fences one document without a transaction.</remarks>
public sealed class MongoFence
{
    /// <summary>The default name of the fence collection: <c>lock_fence</c>.</summary>
    public const string DefaultCollection = "lock_fence";

    /// <summary>Replaces the lease id if the token was raised without a lease.</summary>
    private const string RaisedBy = "raised";

    private const string LeaseId = "leaseId";

    // A holder that is paused for longer than this is refused only by its own clock.
    private static readonly TimeSpan KeepFor = TimeSpan.FromDays(30);

    private readonly TokenCollection _fences;

    /// <summary>Creates a fence. This sends nothing to the database.</summary>
    /// <param name="database">The application's database.</param>
    /// <param name="collection">
    /// Applications whose locks are in different stores, or have different key prefixes, need different collections, because their tokens cannot
    /// be compared. The fence also uses a collection of this name with the suffix <c>.transactions</c>.
    /// </param>
    /// <exception cref="ArgumentException"><paramref name="collection"/> is not 1 to 100 letters, digits, underscores and hyphens.</exception>
    public MongoFence(IMongoDatabase database, string collection = DefaultCollection) => _fences = new TokenCollection(database, collection);

    /// <summary>
    /// Checks that the server has transactions, and creates the collections with TTL indexes, which remove the fence of a lock 30 days after its
    /// last use. It may run at every start, also on several servers at the same time.
    /// </summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="InvalidOperationException">The server has no transactions.</exception>
    /// <exception cref="MongoException">The server refused, for example because its user may not create indexes.</exception>
    public async Task EnsureCollectionsAsync(CancellationToken cancellationToken = default)
    {
        await _fences.Database.RunCommandAsync<BsonDocument>(new BsonDocument("ping", 1), cancellationToken: cancellationToken).ConfigureAwait(false);
        if (SessionTransaction.IsStandalone(_fences.Database.Client))
            throw SessionTransaction.NoTransactions();
        await _fences.EnsureAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Lets the transaction continue if no later holder of the lock has written. Transactions of one lock then commit one after the other, and
    /// each reads what the earlier ones committed. If the lease is for several locks, all must pass.
    /// </summary>
    /// <param name="session">A session with an open transaction. Only commands that are given this session are guarded.</param>
    /// <param name="lease">The lease for the writes. It may guard many transactions.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockLostException">The lease is lost, or a later lease (or another one with the same token) has written.</exception>
    /// <exception cref="ArgumentException">The session has no open transaction, or is of another client than the database.</exception>
    /// <exception cref="InvalidOperationException">The server has no transactions.</exception>
    /// <exception cref="MongoException">
    /// The database's own error, such as a write conflict with another transaction of the lock. If that one has an earlier token, the guard has
    /// aborted it. Run the transaction again, as <c>WithTransactionAsync</c> does.
    /// </exception>
    /// <remarks>If this fails for any reason, the session commits nothing until its transaction is aborted.</remarks>
    public Task GuardAsync(IClientSessionHandle session, ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(session);
        ArgumentNullException.ThrowIfNull(lease);
        return SessionTransaction.RunOrDoomAsync(session, _fences, lease.Name, async () =>
        {
            lease.ThrowIfLost();
            foreach (var single in lease.Singles())
            {
                var fence = await _fences.WriteAsync(session, Pass(single.Name, single.FencingToken, single.LeaseId), cancellationToken).ConfigureAwait(false);
                if (fence["token"] != single.FencingToken.Value || fence[LeaseId] != single.LeaseId)
                    throw single.Refusal($"collection '{_fences.Namespace.CollectionName}'");
            }
        });
    }

    /// <summary>
    /// Refuses all leases of the lock with a smaller token from now on, and aborts their open transactions. Call it with the token that
    /// <see cref="ILockAdministration.ForceReleaseAsync"/> returns. If a later lease has already written, nothing changes.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <param name="token">The token, such as <see cref="ForcedRelease.FencingToken"/>.</param>
    /// <param name="cancellationToken">Cancels the call. The token may be raised afterwards.</param>
    /// <exception cref="MongoException">The database's own error.</exception>
    public Task RaiseAsync(LockName name, FencingToken token, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return _fences.WriteAsync(Pass(name, token, RaisedBy), cancellationToken);
    }

    private static TokenWrite Pass(LockName name, FencingToken token, string leaseId)
    {
        var isOwn = Expressions.Call("$and", Expressions.Call("$eq", "$token", token.Value), Expressions.Call("$eq", $"${LeaseId}", Expressions.Text(leaseId)));
        var passes = Expressions.Call("$or", Expressions.Call("$lt", "$token", token.Value), isOwn);
        return new TokenWrite(name, token, passes, new BsonDocument(LeaseId, Expressions.Text(leaseId)), KeepFor);
    }
}
