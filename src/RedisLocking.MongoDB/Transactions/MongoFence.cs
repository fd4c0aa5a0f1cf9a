using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.Mongo;

namespace RedisLocking;

/// <summary>
/// Makes MongoDB reject the transactions of a holder that has lost its lock without detecting it. A collection stores the most recent lease of each lock, and
/// older leases are rejected. This class is immutable and thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// It requires a replica set or a sharded cluster. To fence a single document without a transaction, use <see cref="FencedDocumentExtensions"/>.
/// </para>
/// <para>
/// <c>GuardAsync</c> needs two round trips for each lock, because it first records its transaction so that the next holder can find it.
/// </para>
/// </remarks>
public sealed class MongoFence
{
    /// <summary>The default name of the fence collection: <c>lock_fence</c>.</summary>
    public const string DefaultCollection = "lock_fence";

    /// <summary>The value that is stored as the lease ID by <see cref="RaiseAsync"/>, which has no lease.</summary>
    private const string RaisedLeaseId = "raised";

    private const string LeaseIdField = "leaseId";

    // How long the fence of a lock is retained after its last use. After that, only the lease's own expiration check rejects a holder that was paused.
    private static readonly TimeSpan Retention = TimeSpan.FromDays(30);

    private readonly TokenCollection _fences;

    /// <summary>Initializes a new instance of the <see cref="MongoFence"/> class, without accessing the database.</summary>
    /// <param name="database">The application's database.</param>
    /// <param name="collection">
    /// The name of the collection. Applications that use different lock stores or key prefixes need different collections, because their tokens aren't
    /// comparable. The fence also uses a collection with this name and the suffix <c>.transactions</c>.
    /// </param>
    /// <exception cref="ArgumentException"><paramref name="collection"/> is not 1 to 100 letters, digits, underscores and hyphens.</exception>
    public MongoFence(IMongoDatabase database, string collection = DefaultCollection) => _fences = new TokenCollection(database, collection);

    /// <summary>
    /// Verifies that the MongoDB server supports transactions, and creates the collections with TTL indexes, which remove the fence of a lock 30 days after
    /// its last use. It's safe to call at every startup, even from multiple application instances concurrently.
    /// </summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="InvalidOperationException">The MongoDB server doesn't support transactions.</exception>
    /// <exception cref="MongoException">The database rejected the command, for example because the user can't create indexes.</exception>
    public async Task EnsureCollectionsAsync(CancellationToken cancellationToken = default)
    {
        // The ping makes the driver connect, because it doesn't know the server type before then.
        await _fences.Database.RunCommandAsync<BsonDocument>(new BsonDocument("ping", 1), cancellationToken: cancellationToken).ConfigureAwait(false);
        if (SessionTransaction.IsStandalone(_fences.Database.Client))
            throw SessionTransaction.CreateStandaloneException();
        await _fences.EnsureIndexesAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Records the lease's fencing token in the transaction, and throws if a newer holder has recorded its token. The transactions of one lock then commit
    /// sequentially, and each reads what the previous ones committed. If the lease covers multiple locks, all of them must pass the check.
    /// </summary>
    /// <param name="session">A session with an open transaction. Only commands that are given this session are guarded.</param>
    /// <param name="lease">The lease that protects the writes. It can guard multiple transactions.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockLostException">The lease is lost, or the fence has a newer token or the same token from another lease.</exception>
    /// <exception cref="ArgumentException">The session has no open transaction, or belongs to a different client than the database.</exception>
    /// <exception cref="InvalidOperationException">The MongoDB server doesn't support transactions.</exception>
    /// <exception cref="MongoException">
    /// The database reported an error, such as a write conflict with another transaction of the same lock. If that transaction has an older token, the guard
    /// has aborted it. Retry the transaction, as <c>WithTransactionAsync</c> does.
    /// </exception>
    /// <remarks>If this fails for any reason, the session commits nothing until its transaction is aborted.</remarks>
    public Task GuardAsync(IClientSessionHandle session, ILockLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(session);
        ArgumentNullException.ThrowIfNull(lease);
        return SessionTransaction.RunOrPreventCommitAsync(session, _fences, lease.Name, async () =>
        {
            lease.ThrowIfLost();
            foreach (var single in lease.GetSingleLeases())
            {
                var write = CreateWrite(single.Name, single.FencingToken, single.LeaseId);
                var fence = await _fences.WriteAsync(session, write, cancellationToken).ConfigureAwait(false);
                var isRecorded = fence["token"] == single.FencingToken.Value && fence[LeaseIdField] == single.LeaseId;
                if (!isRecorded)
                    throw single.CreateRejection($"collection '{_fences.Namespace.CollectionName}'");
            }
        });
    }

    /// <summary>
    /// Records a fencing token without a lease, so that all leases of the lock with a smaller token are rejected. If an open transaction of such a lease
    /// blocks the write, it's aborted. Call this with the token that <see cref="ILockAdministration.ForceReleaseAsync"/> returns. If the fence already has a
    /// newer token, nothing changes.
    /// </summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="token">The token, such as <see cref="ForcedRelease.FencingToken"/>.</param>
    /// <param name="cancellationToken">Cancels the call. The token might still be recorded.</param>
    /// <exception cref="MongoException">The database reported an error.</exception>
    public Task RaiseAsync(LockName name, FencingToken token, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return _fences.WriteAsync(CreateWrite(name, token, RaisedLeaseId), cancellationToken);
    }

    private static TokenWrite CreateWrite(LockName name, FencingToken token, string leaseId)
    {
        var hasOlderToken = Expressions.Call("$lt", "$token", token.Value);
        var hasSameToken = Expressions.Call("$eq", "$token", token.Value);
        var hasSameLeaseId = Expressions.Call("$eq", $"${LeaseIdField}", Expressions.Literal(leaseId));
        var isSameLease = Expressions.Call("$and", hasSameToken, hasSameLeaseId);
        var isAccepted = Expressions.Call("$or", hasOlderToken, isSameLease);
        return new TokenWrite(name, token, isAccepted, new BsonDocument(LeaseIdField, Expressions.Literal(leaseId)), Retention);
    }
}
