using MongoDB.Bson.Serialization;

namespace RedisLocking.Mongo;

/// <summary>The driver refuses a document with a field that its class lacks. A mark would then break every later read of that document.</summary>
internal static class DocumentClasses
{
    /// <summary>Checks the class, and those derived from it that the driver knows. A serializer of the application is trusted.</summary>
    /// <exception cref="InvalidOperationException">One of the classes could not be read with a mark.</exception>
    public static void ThrowIfUnreadable<TDocument>(IBsonSerializer<TDocument> serializer)
    {
        if (serializer is not BsonClassMapSerializer<TDocument> && !typeof(TDocument).IsInterface)
            return;

        var classes = BsonClassMap.GetRegisteredClassMaps().Select(static map => map.ClassType).Where(static type => !type.IsAbstract && type.IsAssignableTo(typeof(TDocument)));
        if (classes.FirstOrDefault(static type => !AcceptsMarks(BsonClassMap.LookupClassMap(type))) is { } strict)
        {
            throw new InvalidOperationException(
                $"A fenced write adds the field '{FenceMark.Field}' to the document, and the driver could then no longer read it as {strict.Name}. "
                + $"Give that class [BsonIgnoreExtraElements], or a member [BsonElement(\"{FenceMark.Field}\"), BsonIgnoreIfNull] BsonDocument? Fence.");
        }
    }

    private static bool AcceptsMarks(BsonClassMap map) =>
        map.IgnoreExtraElements || map.ExtraElementsMemberMap is not null || map.AllMemberMaps.Any(static member => member.ElementName == FenceMark.Field);
}
