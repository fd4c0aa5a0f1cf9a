using System.Buffers;
using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>
/// Serializes and deserializes the values of entries. The version of an entry is stored separately from its JSON, so this class also copies the
/// version to and from the value's <see cref="VersionAttribute"/> property.
/// </summary>
internal static class JsonValues
{
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON, or wouldn't be read back whole.</exception>
    /// <exception cref="InvalidOperationException">The type of the value uses <see cref="VersionAttribute"/> incorrectly.</exception>
    public static byte[] Write<T>(string key, T value, JsonSerializerOptions options)
    {
        VersionPropertyResolver.GetOrCreate(options.GetTypeInfo<T>()).ThrowIfVersionIsInCase(value);
        return Serialize(key, value, options);
    }

    /// <summary>Returns the JSON that an entry with the value has, for a write or a comparison.</summary>
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON, or wouldn't be read back whole.</exception>
    public static byte[] Serialize<T>(string key, T value, JsonSerializerOptions options)
    {
        var resolver = VersionPropertyResolver.GetOrCreate(options.GetTypeInfo<T>());
        var versionProperty = resolver.Find(value);
        var isOnDeclaredType = resolver.DeclaredJsonName is not null;
        var type = RestoringOptions.GetOrCreate(options).GetTypeInfo<T>();
        var bytes = versionProperty?.JsonName is { } versionName
            ? WriteWithoutVersion(value, type, versionName, isOnDeclaredType)
            : JsonSerializer.SerializeToUtf8Bytes(value, type);
        ThrowIfTooLarge(key, bytes.Length);

        // A converter writes a number, a string or a similar value as a whole.
        var hasMembers = type.Kind != JsonTypeInfoKind.None || typeof(T) == typeof(object) || Nullable.GetUnderlyingType(typeof(T)) is not null;
        if (value is not null && hasMembers)
            ThrowIfNotReadBack(key, value, bytes, versionProperty?.GetVersion(value) ?? 0, options.GetTypeInfo<T>());
        return bytes;
    }

    public static Entry<T> Read<T>(StoredEntry entry, JsonSerializerOptions options)
    {
        var type = options.GetTypeInfo<T>();
        try
        {
            return CreateEntry(entry, (T)DeserializeWithVersion(entry.Value.Span, entry.Version, type)!);
        }
        catch (JsonException exception)
        {
            throw new JsonException(
                $"The value of '{Printable.Escape(entry.Key)}' cannot be read as {typeof(T).Name}: {exception.Message}",
                exception.Path,
                exception.LineNumber,
                exception.BytePositionInLine,
                exception);
        }
    }

    /// <summary>Deserializes an entry, or returns null if it doesn't exist.</summary>
    public static Entry<T>? ReadOrNull<T>(StoredEntry? entry, JsonSerializerOptions options) => entry is null ? null : Read<T>(entry, options);

    /// <summary>
    /// Creates the entry to return after a write. If the value has an immutable version property, the entry contains a copy with the new version.
    /// Otherwise, it contains the value that was written.
    /// </summary>
    public static Entry<T> ToEntry<T>(StoredEntry entry, T value, JsonSerializerOptions options)
    {
        if (FindVersionProperty(value, options) is not { } property)
            return CreateEntry(entry, value);

        // Box once, so that the version is set on the same copy of a struct that is returned.
        object boxed = value!;
        if (property.IsMutable)
        {
            property.SetVersion(boxed, entry.Version);
            return CreateEntry(entry, (T)boxed);
        }

        // Deserializing as object, an interface or a base class might not restore the runtime type, so copy the value instead.
        if (property.HasSetter && boxed.GetType() != typeof(T))
            return CreateEntry(entry, (T)property.CopyWithVersion(boxed, entry.Version));
        return Read<T>(entry, options);
    }

    /// <summary>Sets the entry's version in the value that was written, unless the version property is immutable.</summary>
    public static void SetVersion<T>(StoredEntry entry, T value, JsonSerializerOptions options)
    {
        if (FindVersionProperty(value, options) is { IsMutable: true } property)
            property.SetVersion(value!, entry.Version);
    }

    /// <summary>Returns the version that a value contains, or null if its type has no version property.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The version is negative.</exception>
    public static Expected? GetExpected<T>(T value, JsonSerializerOptions options) =>
        FindVersionProperty(value, options) is { } property ? Expected.Version(property.GetVersion(value!)) : null;

    public static bool IsJson(string text)
    {
        try
        {
            using var parsed = JsonDocument.Parse(text);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    public static void ThrowIfTooLarge(string key, int byteCount)
    {
        if (byteCount > StoreLimits.MaxValueBytes)
        {
            var message = string.Create(
                CultureInfo.InvariantCulture,
                $"The value of '{Printable.Escape(key)}' has {byteCount:N0} bytes as JSON; at most {StoreLimits.MaxValueBytes:N0} (1 MB) are allowed.");
            throw new ArgumentException(message, "value");
        }
    }

    private static void ThrowIfNotReadBack(string key, object value, byte[] json, long version, JsonTypeInfo declaredType)
    {
        // A value that is written as an interface, a base class or object can be read as its own type.
        var isWrittenAsBaseType = declaredType.Type == typeof(object) || declaredType is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null };
        var type = isWrittenAsBaseType && declaredType.Options.TryGetTypeInfo(value.GetType(), out var runtimeType) ? runtimeType : declaredType;

        var finder = new LostMemberFinder(RestoringOptions.GetOrCreate(type.Options));
        string? path;
        try
        {
            path = finder.Find(value, DeserializeWithVersion(json, version, type), type.Type);
        }
        catch (NotSupportedException) when (value is IEnumerable items && type.Kind != JsonTypeInfoKind.Object && !type.CanCreateCollection())
        {
            path = finder.FindInUnreadableCollection(items, JsonElement.Parse(json));
        }
        catch (Exception failure) when (failure is JsonException or NotSupportedException or InvalidOperationException)
        {
            var message = $"The value of '{Printable.Escape(key)}' cannot be written, because it cannot be read back as {type.Type.Name}: {failure.Message}";
            throw new ArgumentException(message, nameof(value), failure);
        }

        if (path is not null)
        {
            throw new ArgumentException(
                $"The value of '{Printable.Escape(key)}' cannot be written, because {value.GetType().Name}{path} would not be read back as it is. "
                + "Give a property a setter, which can be private, or a constructor parameter. Apply [JsonInclude] to a field, and [JsonDerivedType] "
                + "to a base type. If the member need not be stored, apply [JsonIgnore].",
                nameof(value));
        }
    }

    [SuppressMessage("Design", "CA1031", Justification = "The second attempt throws if the value is unreadable.")]
    private static object? DeserializeWithVersion(ReadOnlySpan<byte> json, long version, JsonTypeInfo type)
    {
        var resolver = VersionPropertyResolver.GetOrCreate(type);
        object? value;
        try
        {
            value = Deserialize(json, version, RestoringOptions.GetOrCreate(type.Options).GetTypeInfo(type.Type), resolver.DeclaredJsonName);
        }
        catch (Exception)
        {
            // Versions up to 0.13.0 stored members that they never read, so a member's JSON might not fit its type or its setter.
            value = Deserialize(json, version, type, resolver.DeclaredJsonName);
        }

        if (resolver.Find(value) is { } property && property.GetVersion(value!) != version)
            property.SetVersion(value!, version);
        return value;
    }

    // The version is added to the JSON so that it reaches constructor parameters and required properties.
    private static object? Deserialize(ReadOnlySpan<byte> json, long version, JsonTypeInfo type, string? versionName)
    {
        if (versionName is not null && JsonNode.Parse(json, CreateNodeOptions(type.Options)) is JsonObject node)
        {
            node[versionName] = version;
            return node.Deserialize(type);
        }

        return JsonSerializer.Deserialize(json, type);
    }

    private static byte[] WriteWithoutVersion<T>(T value, JsonTypeInfo<T> type, string versionName, bool isOnDeclaredType)
    {
        if (JsonSerializer.SerializeToNode(value, type) is not JsonObject json)
            return JsonSerializer.SerializeToUtf8Bytes(value, type);

        // On a read, the version can be added back to the JSON only if the declared type T has the property, so only then is it removed. A derived
        // type might require its property to be present, so that property is stored as 0. Either way, the JSON doesn't depend on the version.
        if (isOnDeclaredType)
            json.Remove(versionName);
        else if (json.ContainsKey(versionName))
            json[versionName] = 0;

        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = type.Options.Encoder }))
            json.WriteTo(writer);
        return buffer.WrittenSpan.ToArray();
    }

    private static VersionProperty? FindVersionProperty<T>(T value, JsonSerializerOptions options) =>
        value is null ? null : VersionPropertyResolver.GetOrCreate(options.GetTypeInfo<T>()).Find(value);

    private static Entry<T> CreateEntry<T>(StoredEntry entry, T value) => new(entry.Key, value, entry.Version, entry.CreateRevision, entry.ModifyRevision);

    private static JsonNodeOptions CreateNodeOptions(JsonSerializerOptions options) =>
        new() { PropertyNameCaseInsensitive = options.PropertyNameCaseInsensitive };
}
