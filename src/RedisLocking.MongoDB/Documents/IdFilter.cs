using MongoDB.Bson;

namespace RedisLocking.Mongo;

/// <summary>Extracts the document ID from a MongoDB filter.</summary>
internal static class IdFilter
{
    /// <summary>Returns the single value that the filter requires for <c>_id</c>, or null if it allows multiple values or isn't recognized.</summary>
    /// <remarks>It recognizes <c>{ _id: 7 }</c> and <c>{ _id: { $eq: 7 } }</c>, including inside an <c>$and</c>.</remarks>
    public static BsonValue? FindId(BsonDocument filter)
    {
        var id = filter.GetValue("_id", defaultValue: null) switch
        {
            BsonRegularExpression => null,
            BsonDocument operators when operators.Names.Any(static name => name.StartsWith('$')) => operators.GetValue("$eq", defaultValue: null),
            var value => value,
        };
        if (id is not null)
            return id;
        if (filter.GetValue("$and", defaultValue: null) is not BsonArray conditions)
            return null;

        return conditions
            .OfType<BsonDocument>()
            .Select(FindId)
            .FirstOrDefault(static found => found is not null);
    }
}
