using System.Security.Cryptography;
using System.Text;
using MongoDB.Bson;

namespace RedisLocking.Mongo;

/// <summary>The lease of one lock, as a document stores it. Each lock has its own mark, because the tokens of different locks cannot be compared.</summary>
internal sealed class FenceMark(ILockLease lease)
{
    public const string Field = "_fence";

    public ILockLease Lease => lease;

    /// <summary>Has 128 bits of a digest of the lock's name, because the name may contain <c>.</c> and <c>$</c>, and what a user typed.</summary>
    public string Path { get; } = $"{Field}.{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(lease.Name.Value)), 0, 16)}";

    public BsonDocument Value => new() { { "token", lease.FencingToken.Value }, { "leaseId", lease.LeaseId } };

    /// <summary>A filter for the documents that refuse this lease.</summary>
    public BsonDocument Refusing => new("$or", new BsonArray
    {
        new BsonDocument($"{Path}.token", new BsonDocument("$gt", lease.FencingToken.Value)),
        new BsonDocument { { $"{Path}.token", lease.FencingToken.Value }, { $"{Path}.leaseId", new BsonDocument("$ne", lease.LeaseId) } },
    });
}
