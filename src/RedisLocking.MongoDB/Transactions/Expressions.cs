using MongoDB.Bson;
using MongoDB.Driver;

namespace RedisLocking.Mongo;

/// <summary>Builds updates that MongoDB evaluates, so that a comparison and its write are atomic and use the database server's clock.</summary>
internal static class Expressions
{
    /// <summary>The field that contains the expiration time, after which a TTL index removes the document.</summary>
    public const string ExpiresAtField = "endsAt";

    public static BsonDocument MatchId(LockName name) => new("_id", name.Value);

    /// <summary>Returns an expression that applies an operator to its arguments, such as <c>{ $lt: ["$token", 5] }</c>.</summary>
    public static BsonDocument Call(string name, params BsonValue[] arguments) => new(name, new BsonArray(arguments));

    /// <summary>Returns a string literal. In an expression, a plain string with a leading <c>$</c> would refer to a field.</summary>
    public static BsonDocument Literal(string text) => new("$literal", text);

    public static BsonDocument FromNow(TimeSpan time) => Call("$add", "$$NOW", (long)Math.Ceiling(time.TotalMilliseconds));

    public static UpdateDefinition<BsonDocument> CreatePipelineUpdate(string stage, BsonDocument argument) =>
        new PipelineUpdateDefinition<BsonDocument>(new[] { new BsonDocument(stage, argument) });
}
