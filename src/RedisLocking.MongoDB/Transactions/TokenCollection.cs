using MongoDB.Bson;
using MongoDB.Driver;

namespace RedisLocking.Mongo;

/// <summary>
/// Represents a MongoDB collection that has one document for each lock name. A write replaces the document only if a condition, such as a comparison
/// of fencing tokens, is true. Both <see cref="MongoFence"/> and <see cref="MongoAnswerStore"/> store their data in such a collection.
/// </summary>
internal sealed class TokenCollection
{
    private const int WriteConflictCode = 112;
    private const int MaxNameLength = 100;

    // Most writes complete sooner. A write that takes longer is probably waiting for a transaction.
    private static readonly TimeSpan BlockedWriteThreshold = TimeSpan.FromMilliseconds(500);

    private static readonly FindOneAndUpdateOptions<BsonDocument> Upsert = new() { IsUpsert = true, ReturnDocument = ReturnDocument.After };

    private readonly IMongoCollection<BsonDocument> _documents;
    private readonly OpenTransactions _openTransactions;

    /// <summary>Initializes the collection without accessing the database.</summary>
    /// <exception cref="ArgumentException"><paramref name="collection"/> isn't a valid name.</exception>
    public TokenCollection(IMongoDatabase database, string collection)
    {
        ArgumentNullException.ThrowIfNull(database);
        ArgumentNullException.ThrowIfNull(collection);
        var isValidName = collection.Length is > 0 and <= MaxNameLength
            && collection.All(static character => char.IsAsciiLetterOrDigit(character) || character is '_' or '-');
        if (!isValidName)
        {
            throw new ArgumentException(
                $"The name of the collection must be 1 to {MaxNameLength} letters (a to z), digits, underscores and hyphens.", nameof(collection));
        }

        // Override the client's settings, because a failover can roll back any write that a majority hasn't acknowledged.
        Database = database
            .WithReadPreference(ReadPreference.Primary)
            .WithReadConcern(ReadConcern.Majority)
            .WithWriteConcern(database.Settings.WriteConcern.WithMajority());
        _documents = Database.GetCollection<BsonDocument>(collection);
        _openTransactions = new OpenTransactions(Database.GetCollection<BsonDocument>($"{collection}.transactions"));
    }

    public IMongoDatabase Database { get; }

    public CollectionNamespace Namespace => _documents.CollectionNamespace;

    public async Task EnsureIndexesAsync(CancellationToken cancellationToken)
    {
        var index = new CreateIndexModel<BsonDocument>(new BsonDocument(Expressions.ExpiresAtField, 1), new CreateIndexOptions { ExpireAfter = TimeSpan.Zero });
        await _documents.Indexes.CreateOneAsync(index, cancellationToken: cancellationToken).ConfigureAwait(false);
        await _openTransactions.Collection.Indexes.CreateOneAsync(index, cancellationToken: cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the document, or null if it doesn't exist or has expired. The TTL index removes an expired document up to a minute later.</summary>
    public async Task<BsonDocument?> FindAsync(LockName name, CancellationToken cancellationToken)
    {
        var filter = Expressions.MatchId(name).Add("$expr", Expressions.Call("$gt", $"${Expressions.ExpiresAtField}", "$$NOW"));
        return await _documents.Find(filter).FirstOrDefaultAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Writes outside of a transaction, and returns the resulting document. MongoDB makes the write wait for any transaction that has locked the document.
    /// </summary>
    public async Task<BsonDocument> WriteAsync(TokenWrite write, CancellationToken cancellationToken)
    {
        var writeTask = _documents.FindOneAndUpdateAsync(Expressions.MatchId(write.Name), write.ToUpdate(), Upsert, cancellationToken);
        while (true)
        {
            // The cast is needed because Task<T> doesn't support SuppressThrowing.
            var completionOrTimeout = ((Task)writeTask).WaitAsync(BlockedWriteThreshold, TimeProvider.System, CancellationToken.None);
            await completionOrTimeout.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (writeTask.IsCompleted)
                return await writeTask.ConfigureAwait(false);

            // The transaction of a previous lock holder might be blocking the write.
            await _openTransactions.AbortOlderAsync(write.Name, write.Token, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Writes in the session's transaction, and returns the resulting document.</summary>
    /// <exception cref="MongoCommandException">Another transaction has locked or changed the document. The error is labeled as transient.</exception>
    public async Task<BsonDocument> WriteAsync(IClientSessionHandle session, TokenWrite write, CancellationToken cancellationToken)
    {
        await _openTransactions.AddAsync(session, write.Name, write.Token, cancellationToken).ConfigureAwait(false);
        try
        {
            return await _documents.FindOneAndUpdateAsync(session, Expressions.MatchId(write.Name), write.ToUpdate(), Upsert, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (MongoCommandException conflict) when (conflict.Code == WriteConflictCode)
        {
            // The conflict has aborted this transaction. Abort the older ones too, so that its retry finds the document unlocked.
            await _openTransactions.AbortOlderAsync(write.Name, write.Token, cancellationToken).ConfigureAwait(false);
            throw;
        }
    }
}
