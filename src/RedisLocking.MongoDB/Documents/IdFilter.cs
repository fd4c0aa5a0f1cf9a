using MongoDB.Bson;

namespace RedisLocking.Mongo;

internal static class IdFilter
{
    /// <summary>Returns the single value that the filter requires for <c>_id</c>, or null if it allows multiple values.</summary>
    public static BsonValue? FindId(BsonDocument filter)
    {
        var id = filter.GetValue("_id", null) switch
        {
            BsonRegularExpression => null,
            BsonDocument operators when operators.Names.Any(static name => name.StartsWith('$')) => operators.GetValue("$eq", null),
            var value => value,
        };
        return id ?? (filter.GetValue("$and", null) as BsonArray)?.OfType<BsonDocument>().Select(FindId).FirstOrDefault(static found => found is not null);
    }
}
