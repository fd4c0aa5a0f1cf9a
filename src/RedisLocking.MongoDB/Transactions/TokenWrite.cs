using MongoDB.Bson;
using MongoDB.Driver;

namespace RedisLocking.Mongo;

/// <summary>Represents a write that replaces the document of a lock name if a condition is true.</summary>
/// <param name="Name">The lock name, which is the document's ID.</param>
/// <param name="Token">The writer's fencing token.</param>
/// <param name="Condition">
/// An expression on the existing document. If there is none, all fields are missing, and a missing field compares as less than any value.
/// </param>
/// <param name="Fields">The other fields of the new document, as expressions.</param>
/// <param name="KeepFor">How long the new document is retained.</param>
internal sealed record TokenWrite(LockName Name, FencingToken Token, BsonDocument Condition, BsonDocument Fields, TimeSpan KeepFor)
{
    public UpdateDefinition<BsonDocument> ToUpdate()
    {
        var replacement = new BsonDocument
        {
            { "_id", "$_id" },
            { "token", Token.Value },
            { Expressions.ExpiresAtField, Expressions.FromNow(KeepFor) },

            // MongoDB skips an update that changes nothing, and a transaction then wouldn't lock the document.
            { "writes", Expressions.Call("$add", Expressions.Call("$ifNull", "$writes", 0L), 1L) },
        };
        replacement.AddRange(Fields);
        return Expressions.CreatePipelineUpdate("$replaceWith", Expressions.Call("$cond", Condition, replacement, "$$ROOT"));
    }
}
