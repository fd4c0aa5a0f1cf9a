using MongoDB.Bson.Serialization;

namespace RedisLocking.Mongo;

/// <summary>
/// Verifies that a document class tolerates the fence field. The driver fails to deserialize a field that the class lacks, so a fenced write would otherwise
/// break every later read of the document.
/// </summary>
internal static class DocumentClasses
{
    /// <summary>Checks the class and its registered derived classes. A custom serializer isn't checked.</summary>
    /// <exception cref="InvalidOperationException">One of the classes can't be deserialized from a document with the fence field.</exception>
    public static void ThrowIfUnreadable<TDocument>(IBsonSerializer<TDocument> serializer)
    {
        if (serializer is not BsonClassMapSerializer<TDocument> && !typeof(TDocument).IsInterface)
            return;

        var classes = BsonClassMap.GetRegisteredClassMaps()
            .Select(static map => map.ClassType)
            .Where(static type => !type.IsAbstract && type.IsAssignableTo(typeof(TDocument)));
        var unreadableClass = classes.FirstOrDefault(static type => !AcceptsFenceField(BsonClassMap.LookupClassMap(type)));
        if (unreadableClass is not null)
        {
            throw new InvalidOperationException(
                $"A fenced write adds the field '{FenceMark.Field}' to the document, which would prevent the driver from deserializing it as "
                + $"{unreadableClass.Name}. Apply [BsonIgnoreExtraElements] to that class, "
                + $"or add the member [BsonElement(\"{FenceMark.Field}\"), BsonIgnoreIfNull] BsonDocument? Fence.");
        }
    }

    private static bool AcceptsFenceField(BsonClassMap map) =>
        map.IgnoreExtraElements || map.ExtraElementsMemberMap is not null || map.AllMemberMaps.Any(static member => member.ElementName == FenceMark.Field);
}
