using MongoDB.Bson;
using MongoDB.Driver;
using MongoDB.Driver.Core.Servers;

namespace RedisLocking.Mongo;

/// <summary>Runs a step in the transaction of a session, and makes sure that the transaction commits nothing if the step fails.</summary>
internal static class SessionTransaction
{
    // Bounds the delay of an exception if the server does not answer. The transaction is doomed without an answer too.
    private static readonly TimeSpan DoomTimeout = TimeSpan.FromSeconds(10);

    // A server accepts no transaction with this read concern.
    private static readonly TransactionOptions Unacceptable = new(ReadConcern.Linearizable, writeConcern: WriteConcern.W1);

    /// <exception cref="ArgumentException">The session has no transaction, or belongs to another client than the database.</exception>
    /// <exception cref="InvalidOperationException">The server has no transactions.</exception>
    public static async Task RunOrDoomAsync(IClientSessionHandle session, TokenCollection collection, LockName name, Func<Task> step)
    {
        if (!session.IsInTransaction)
            throw new ArgumentException($"The session for '{name}' has no open transaction. Make this call inside session.WithTransactionAsync.", nameof(session));

        try
        {
            // The driver does not check this. On another cluster, the step would be in another transaction than the data.
            if (!session.Client.Cluster.ClusterId.Equals(collection.Database.Client.Cluster.ClusterId))
                throw new ArgumentException($"The session for '{name}' is of another MongoClient than '{collection.Namespace}'. Start it with the client of that database.", nameof(session));
            await step().ConfigureAwait(false);
        }
        catch (MongoException failure) when (IsStandalone(session.Client))
        {
            throw NoTransactions(failure);
        }
        catch when (!IsStandalone(session.Client))
        {
            await DoomAsync(session, collection.Namespace).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Whether the client has found a server that is neither in a replica set nor a router. It refuses every command of a transaction.</summary>
    public static bool IsStandalone(IMongoClient client) => client.Cluster.Description.Servers.Any(static server => server.Type == ServerType.Standalone);

    public static InvalidOperationException NoTransactions(Exception? failure = null) => new(
        "This MongoDB is a standalone server, which has no transactions. Make it a replica set, which may have a single member: start mongod with --replSet, "
        + $"and run rs.initiate() once. Or fence single documents with {nameof(FencedDocumentExtensions.UpdateFencedAsync)}, which needs no transaction.",
        failure);

    /// <summary>
    /// An abort alone is not enough, because the driver then runs the session's commands outside a transaction, where each one commits.
    /// So the session gets a new transaction that cannot work.
    /// </summary>
    private static async Task DoomAsync(IClientSessionHandle session, CollectionNamespace collection)
    {
        using var timeout = new CancellationTokenSource(DoomTimeout, TimeProvider.System);
        await session.AbortTransactionAsync(timeout.Token).ConfigureAwait(false);
        session.StartTransaction(Unacceptable);

        // The driver reports the commit of an unused transaction as a success, so an invalid query uses it. The query has a higher number, so that
        // the server answers later commands with TransactionTooOld. WithTransactionAsync would retry NoSuchTransaction for two minutes.
        var query = new BsonDocument
        {
            { "find", collection.CollectionName },
            { "filter", new BsonDocument("$refusedByFence", 1) },
            { "readConcern", ReadConcern.Local.ToBsonDocument() },
            { "txnNumber", session.WrappedCoreSession.AdvanceTransactionNumber() },
        };
        Task refused = session.Client.GetDatabase(collection.DatabaseNamespace.DatabaseName).RunCommandAsync<BsonDocument>(session, query, ReadPreference.Primary, timeout.Token);
        await refused.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
