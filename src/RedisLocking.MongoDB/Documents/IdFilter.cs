using MongoDB.Bson;

namespace RedisLocking.Mongo;

internal static class IdFilter
{
    /// <summary>The value that the filter demands of <c>_id</c>. Null if it allows several.</summary>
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
