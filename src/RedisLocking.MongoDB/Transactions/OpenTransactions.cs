using MongoDB.Bson;
using MongoDB.Driver;

namespace RedisLocking.Mongo;

/// <summary>
/// Lists the transactions that may hold the document of a lock, so that a later holder can abort them. MongoDB keeps the transaction of a paused
/// or dead process open for a minute, and does not tell a blocked writer which transaction blocks it.
/// </summary>
/// <remarks>The list only shortens a wait. No guarantee depends on it, and an entry of a transaction that has ended is harmless.</remarks>
internal sealed class OpenTransactions(IMongoCollection<BsonDocument> collection)
{
    // One entry for each session. More are needed only if one lease guards more transactions at the same time.
    private const int MaxEntries = 16;

    // Far longer than a transaction may last, which is 60 s by default.
    private static readonly TimeSpan KeepFor = TimeSpan.FromHours(1);

    private static readonly UpdateOptions Upsert = new() { IsUpsert = true };

    // A failover aborts all open transactions, so the list need not survive one.
    public IMongoCollection<BsonDocument> Collection { get; } = collection.WithWriteConcern(WriteConcern.W1).WithReadConcern(ReadConcern.Local);

    /// <summary>Call it before the transaction writes. It writes outside the transaction, because others must see the entry.</summary>
    public Task AddAsync(IClientSessionHandle session, LockName name, FencingToken token, CancellationToken cancellationToken)
    {
        var id = session.ServerSession.Id;
        var entry = new BsonDocument { { "token", token.Value }, { "session", id }, { "number", session.WrappedCoreSession.CurrentTransaction.TransactionNumber } };
        var others = new BsonDocument("$filter", new BsonDocument
        {
            { "input", Expressions.Call("$ifNull", "$entries", new BsonArray()) },
            { "cond", Expressions.Call("$ne", "$$this.session", id) },
        });
        var fields = new BsonDocument
        {
            { "entries", Expressions.Call("$slice", Expressions.Call("$concatArrays", others, new BsonArray { entry }), -MaxEntries) },
            { Expressions.EndsAt, Expressions.FromNow(KeepFor) },
        };
        return Collection.UpdateOneAsync(Expressions.Id(name), Expressions.Update("$set", fields), Upsert, cancellationToken);
    }

    /// <summary>Aborts the listed transactions that have a smaller token. Their holders have lost the lock.</summary>
    public async Task AbortEarlierAsync(LockName name, FencingToken token, CancellationToken cancellationToken)
    {
        // Most of them have ended, which the server answers with an error. An outage is reported by the write that waits.
        await AbortEarlierCoreAsync(name, token, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task AbortEarlierCoreAsync(LockName name, FencingToken token, CancellationToken cancellationToken)
    {
        if (await Collection.Find(Expressions.Id(name)).FirstOrDefaultAsync(cancellationToken).ConfigureAwait(false) is not { } list)
            return;

        var earlier = list["entries"].AsBsonArray.Where(entry => entry["token"].AsInt64 < token.Value);
        await Task.WhenAll(earlier.Select(entry => AbortAsync(entry, cancellationToken))).ConfigureAwait(false);
    }

    // killSessions would also hit a later transaction, because drivers reuse sessions. This command names one transaction, and needs no privilege.
    // The server aborts the transaction only if it belongs to the same database user.
    private Task<BsonDocument> AbortAsync(BsonValue entry, CancellationToken cancellationToken)
    {
        var abort = new BsonDocument { { "abortTransaction", 1 }, { "lsid", entry["session"] }, { "txnNumber", entry["number"] }, { "autocommit", false } };
        return Collection.Database.Client.GetDatabase("admin").RunCommandAsync<BsonDocument>(abort, ReadPreference.Primary, cancellationToken);
    }
}
