using MongoDB.Bson;
using MongoDB.Driver;
using MongoDB.Driver.Core.Servers;

namespace RedisLocking.Mongo;

/// <summary>Runs a step in the transaction of a session, and makes sure that the transaction commits nothing if the step fails.</summary>
internal static class SessionTransaction
{
    // Limits how long the original exception is delayed if MongoDB doesn't respond. The commit is prevented even without a response.
    private static readonly TimeSpan PreventCommitTimeout = TimeSpan.FromSeconds(10);

    // MongoDB rejects every transaction with this read concern.
    private static readonly TransactionOptions InvalidOptions = new(ReadConcern.Linearizable, writeConcern: WriteConcern.W1);

    /// <summary>Runs the step. If it throws, the session commits nothing until the application aborts its transaction.</summary>
    /// <exception cref="ArgumentException">The session has no transaction, or belongs to a different client than the database.</exception>
    /// <exception cref="InvalidOperationException">The MongoDB server doesn't support transactions.</exception>
    public static async Task RunOrPreventCommitAsync(IClientSessionHandle session, TokenCollection collection, LockName name, Func<Task> step)
    {
        if (!session.IsInTransaction)
        {
            throw new ArgumentException(
                $"The session for '{name}' has no open transaction. Make this call inside session.WithTransactionAsync.", nameof(session));
        }

        try
        {
            // The driver doesn't check this. On another cluster, the step wouldn't be in the same transaction as the data.
            if (!session.Client.Cluster.ClusterId.Equals(collection.Database.Client.Cluster.ClusterId))
            {
                throw new ArgumentException(
                    $"The session for '{name}' and the collection '{collection.Namespace}' belong to different MongoClient instances. "
                    + "Start the session with the client of that database.",
                    nameof(session));
            }

            await step().ConfigureAwait(false);
        }
        catch (MongoException failure) when (IsStandalone(session.Client))
        {
            throw CreateStandaloneException(failure);
        }
        catch when (!IsStandalone(session.Client))
        {
            await PreventCommitAsync(session, collection.Namespace).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Determines whether the client is connected to a standalone server, which rejects every command in a transaction.</summary>
    public static bool IsStandalone(IMongoClient client) => client.Cluster.Description.Servers.Any(static server => server.Type == ServerType.Standalone);

    public static InvalidOperationException CreateStandaloneException(Exception? failure = null) => new(
        "The MongoDB server is a standalone server, which does not support transactions. Convert it to a replica set, which can have a single member: "
        + "start mongod with --replSet, and run rs.initiate() once. "
        + $"Alternatively, fence single documents with {nameof(FencedDocumentExtensions.UpdateFencedAsync)}, which does not require a transaction.",
        failure);

    /// <summary>
    /// Prevents the session from committing anything. An abort alone isn't enough, because the driver would then autocommit each of the session's commands.
    /// The session therefore gets a new transaction that can't succeed.
    /// </summary>
    private static async Task PreventCommitAsync(IClientSessionHandle session, CollectionNamespace collection)
    {
        using var timeout = new CancellationTokenSource(PreventCommitTimeout, TimeProvider.System);
        await session.AbortTransactionAsync(timeout.Token).ConfigureAwait(false);
        session.StartTransaction(InvalidOptions);

        // The driver reports the commit of an unused transaction as successful, so send an invalid query in the new transaction. Give the query a
        // higher transaction number, so that MongoDB fails the later commands with TransactionTooOld. They would otherwise fail with
        // NoSuchTransaction, which WithTransactionAsync retries for two minutes.
        var transactionNumber = session.WrappedCoreSession.AdvanceTransactionNumber();
        var query = new BsonDocument
        {
            { "find", collection.CollectionName },
            { "filter", new BsonDocument("$refusedByFence", 1) },
            { "readConcern", ReadConcern.Local.ToBsonDocument() },
            { "txnNumber", transactionNumber },
        };
        var database = session.Client.GetDatabase(collection.DatabaseNamespace.DatabaseName);
        Task rejected = database.RunCommandAsync<BsonDocument>(session, query, ReadPreference.Primary, timeout.Token);
        await rejected.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
