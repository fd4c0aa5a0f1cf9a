using System.Security.Cryptography;
using System.Text;
using MongoDB.Bson;

namespace RedisLocking.Mongo;

/// <summary>
/// Represents the fencing token and lease ID that a fenced write stores in a document. A document has a separate mark for each lock, because the
/// tokens of different locks aren't comparable.
/// </summary>
internal sealed class FenceMark(ILockLease lease)
{
    public const string Field = "_fence";

    private const int HashBytes = 16;

    public ILockLease Lease => lease;

    /// <summary>
    /// Gets the field path of the mark. It uses 128 bits of the lock name's hash, because the name can contain <c>.</c>, <c>$</c> and user input.
    /// </summary>
    public string Path { get; } = $"{Field}.{HashName(lease.Name)}";

    public BsonDocument Value => new() { { "token", lease.FencingToken.Value }, { "leaseId", lease.LeaseId } };

    /// <summary>Gets a filter that matches the documents that reject this lease: those with a newer token, or the same token from another lease.</summary>
    public BsonDocument RejectionFilter => new("$or", new BsonArray
    {
        new BsonDocument($"{Path}.token", new BsonDocument("$gt", lease.FencingToken.Value)),
        new BsonDocument { { $"{Path}.token", lease.FencingToken.Value }, { $"{Path}.leaseId", new BsonDocument("$ne", lease.LeaseId) } },
    });

    private static string HashName(LockName name)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(name.Value));
        return Convert.ToHexStringLower(hash.AsSpan(0, HashBytes));
    }
}
