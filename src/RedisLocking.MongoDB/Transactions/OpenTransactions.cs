using MongoDB.Bson;
using MongoDB.Driver;

namespace RedisLocking.Mongo;

/// <summary>
/// Lists the transactions that might have locked the document of a lock, so that a newer holder can abort them. MongoDB leaves the transaction of a paused or
/// crashed process open for a minute, and doesn't report which transaction blocks a writer.
/// </summary>
/// <remarks>The list only shortens waits. No guarantee depends on it, and an entry for a completed transaction is harmless.</remarks>
internal sealed class OpenTransactions(IMongoCollection<BsonDocument> collection)
{
    // The list has one entry for each session. Above this limit, the oldest entries are removed, so their transactions can't be aborted early.
    private const int MaxEntries = 16;

    // Far longer than a transaction may last, which is 60 s by default.
    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    private static readonly UpdateOptions Upsert = new() { IsUpsert = true };

    // A failover aborts all open transactions, so the list doesn't need to survive one.
    public IMongoCollection<BsonDocument> Collection { get; } = collection.WithWriteConcern(WriteConcern.W1).WithReadConcern(ReadConcern.Local);

    /// <summary>
    /// Adds the session's transaction to the list. Call this before the transaction writes. The entry is written outside of the transaction, so that other
    /// processes can see it.
    /// </summary>
    public Task AddAsync(IClientSessionHandle session, LockName name, FencingToken token, CancellationToken cancellationToken)
    {
        var sessionId = session.ServerSession.Id;
        var transactionNumber = session.WrappedCoreSession.CurrentTransaction.TransactionNumber;
        var entry = new BsonDocument { { "token", token.Value }, { "session", sessionId }, { "number", transactionNumber } };

        // Replace any previous entry of this session, and retain only the newest entries. With a negative count, $slice takes elements from the end.
        var entriesOfOtherSessions = new BsonDocument("$filter", new BsonDocument
        {
            { "input", Expressions.Call("$ifNull", "$entries", new BsonArray()) },
            { "cond", Expressions.Call("$ne", "$$this.session", sessionId) },
        });
        var entries = Expressions.Call("$concatArrays", entriesOfOtherSessions, new BsonArray { entry });
        var fields = new BsonDocument
        {
            { "entries", Expressions.Call("$slice", entries, -MaxEntries) },
            { Expressions.ExpiresAtField, Expressions.FromNow(Retention) },
        };
        return Collection.UpdateOneAsync(Expressions.MatchId(name), Expressions.CreatePipelineUpdate("$set", fields), Upsert, cancellationToken);
    }

    /// <summary>Aborts the listed transactions that have a smaller token. Their holders have lost the lock.</summary>
    public async Task AbortOlderAsync(LockName name, FencingToken token, CancellationToken cancellationToken)
    {
        // Errors are ignored. Most of these transactions have already completed, which MongoDB reports as an error. If the database is unavailable, the
        // waiting write reports that.
        await AbortOlderCoreAsync(name, token, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task AbortOlderCoreAsync(LockName name, FencingToken token, CancellationToken cancellationToken)
    {
        var list = await Collection.Find(Expressions.MatchId(name)).FirstOrDefaultAsync(cancellationToken).ConfigureAwait(false);
        if (list is null)
            return;

        var older = list["entries"].AsBsonArray.Where(entry => entry["token"].AsInt64 < token.Value);
        await Task.WhenAll(older.Select(entry => AbortAsync(entry, cancellationToken))).ConfigureAwait(false);
    }

    // killSessions could also abort a later transaction, because drivers reuse sessions. This command identifies a single transaction and needs no privilege.
    // MongoDB aborts the transaction only if it belongs to the same database user.
    private Task<BsonDocument> AbortAsync(BsonValue entry, CancellationToken cancellationToken)
    {
        var abort = new BsonDocument { { "abortTransaction", 1 }, { "lsid", entry["session"] }, { "txnNumber", entry["number"] }, { "autocommit", false } };
        return Collection.Database.Client.GetDatabase("admin").RunCommandAsync<BsonDocument>(abort, ReadPreference.Primary, cancellationToken);
    }
}
