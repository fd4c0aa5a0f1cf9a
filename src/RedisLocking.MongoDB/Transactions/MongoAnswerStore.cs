using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.Mongo;

namespace RedisLocking;

/// <summary>
/// Stores the responses of idempotent requests in MongoDB. An endpoint can store its response in the same transaction as its data, so that either both are
/// committed or neither is, even if the process crashes. Register it as <see cref="IAnswerStore"/>.
/// </summary>
public sealed class MongoAnswerStore : IAnswerStore
{
    /// <summary>The default name of the collection: <c>idempotent_answers</c>.</summary>
    public const string DefaultCollection = "idempotent_answers";

    private readonly TokenCollection _records;

    /// <summary>Initializes a new instance of the <see cref="MongoAnswerStore"/> class, without accessing the database.</summary>
    /// <param name="database">The application's database.</param>
    /// <param name="collection">The name of the collection. The store also uses a collection with this name and the suffix <c>.transactions</c>.</param>
    /// <exception cref="ArgumentException"><paramref name="collection"/> is not 1 to 100 letters, digits, underscores and hyphens.</exception>
    public MongoAnswerStore(IMongoDatabase database, string collection = DefaultCollection) => _records = new TokenCollection(database, collection);

    /// <summary>
    /// Creates the collections with TTL indexes, which remove expired responses. It's safe to call at every startup, even from multiple application instances
    /// concurrently.
    /// </summary>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="MongoException">The database rejected the command, for example because the user can't create indexes.</exception>
    public Task EnsureCollectionsAsync(CancellationToken cancellationToken = default) => _records.EnsureIndexesAsync(cancellationToken);

    /// <summary>Stores the response in the same transaction as the request's data. Commit the transaction afterward.</summary>
    /// <param name="session">A session with an open transaction.</param>
    /// <param name="answer">The response to store.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockLostException">A newer request with the same idempotency key has started.</exception>
    /// <exception cref="ArgumentException">The session has no open transaction, or belongs to a different client than the database.</exception>
    /// <exception cref="InvalidOperationException">The MongoDB server doesn't support transactions.</exception>
    /// <exception cref="MongoException">
    /// The database reported an error. <c>WithTransactionAsync</c> retries the transaction if the error is transient.
    /// </exception>
    /// <remarks>If this fails for any reason, the session commits nothing until its transaction is aborted.</remarks>
    public Task KeepAsync(IClientSessionHandle session, AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(session);
        ArgumentNullException.ThrowIfNull(answer);
        return SessionTransaction.RunOrPreventCommitAsync(session, _records, answer.Name, async () =>
        {
            var stored = await _records.WriteAsync(session, CreateWrite(answer), cancellationToken).ConfigureAwait(false);
            if (ToRecord(stored).Token != answer.Token)
            {
                throw new LockLostException(
                    answer.Name,
                    $"The response for '{answer.Name}' was rejected because collection '{_records.Namespace.CollectionName}' has a request with a newer "
                    + $"token than {answer.Token}.");
            }
        });
    }

    /// <inheritdoc/>
    public ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        return ExecuteAsync(answer.Name, async () =>
        {
            var stored = await _records.WriteAsync(CreateWrite(answer), cancellationToken).ConfigureAwait(false);
            return ToRecord(stored).Token == answer.Token;
        });
    }

    /// <inheritdoc/>
    public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return ExecuteAsync(name, async () =>
        {
            var stored = await _records.FindAsync(name, cancellationToken).ConfigureAwait(false);
            return stored is null ? null : ToRecord(stored);
        });
    }

    /// <inheritdoc/>
    public ValueTask<AnswerRecord> BeginAsync(
        LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        var hasExpired = Expressions.Call("$lte", $"${Expressions.ExpiresAtField}", "$$NOW");
        var hasNoResponse = Expressions.Call("$not", "$answer");
        var isSameRequest = Expressions.Call("$eq", "$request", request.ToArray());
        var isRetry = Expressions.Call("$and", hasNoResponse, isSameRequest, HasNoLaterToken(token));
        var canStart = Expressions.Call("$or", hasExpired, isRetry);
        var write = new TokenWrite(name, token, canStart, new BsonDocument("request", request.ToArray()), keepFor);
        return ExecuteAsync(name, async () =>
        {
            var stored = await _records.WriteAsync(write, cancellationToken).ConfigureAwait(false);
            return ToRecord(stored);
        });
    }

    private static TokenWrite CreateWrite(AnswerToKeep response) => new(
        response.Name,
        response.Token,
        HasNoLaterToken(response.Token),
        new BsonDocument { { "request", response.Request.ToArray() }, { "answer", response.Answer.ToArray() } },
        response.KeepFor);

    private static BsonDocument HasNoLaterToken(FencingToken token) => Expressions.Call("$lte", "$token", token.Value);

    private static AnswerRecord ToRecord(BsonDocument record) => new(
        new FencingToken(record["token"].AsInt64),
        record["request"].AsByteArray,
        record.TryGetValue("answer", out var response) ? response.AsByteArray : default(ReadOnlyMemory<byte>?));

    private static async ValueTask<T> ExecuteAsync<T>(LockName name, Func<Task<T>> operation)
    {
        try
        {
            return await operation().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is MongoException or TimeoutException)
        {
            throw new LockUnavailableException(name, $"The response for '{name}' could not be read or stored: {failure.Message}", failure)
            {
                IsDatabaseFailure = true,
            };
        }
    }
}
