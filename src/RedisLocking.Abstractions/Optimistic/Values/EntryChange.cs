using System.Text.Json;

namespace RedisLocking.Optimistic;

/// <summary>
/// Represents a change of one entry in a batch, with the state that the entry must have before it. See
/// <see cref="VersionedStoreExtensions.ChangeAllAsync"/>.
/// </summary>
public sealed class EntryChange
{
    private readonly Func<JsonSerializerOptions, (Expected Expected, Operation Operation)> _prepare;
    private readonly Action<StoredEntry, JsonSerializerOptions>? _setVersion;

    private EntryChange(
        string key,
        Func<JsonSerializerOptions, (Expected Expected, Operation Operation)> prepare,
        Action<StoredEntry, JsonSerializerOptions>? setVersion = null)
    {
        Key = EntryKey.Validate(key);
        _prepare = prepare;
        _setVersion = setVersion;
    }

    /// <summary>Gets the key of the entry.</summary>
    public string Key { get; }

    /// <summary>
    /// Writes a value. If its type has a property with <see cref="VersionAttribute"/>, the entry must still have the version in that
    /// property.
    /// </summary>
    public static EntryChange Put<T>(string key, T value) => Put(key, value, options => JsonValues.GetExpected(value, options) ?? Expected.Any);

    /// <summary>Writes a value if the entry has the expected state.</summary>
    public static EntryChange Put<T>(string key, T value, Expected expected) => Put(key, value, _ => expected);

    /// <summary>Deletes the entry if it has the expected state.</summary>
    public static EntryChange Delete(string key, Expected expected) => new(key, _ => (expected, Operation.Delete(key)));

    /// <summary>Serializes the value, and returns the expected state together with the put or delete operation.</summary>
    internal (Expected Expected, Operation Operation) Prepare(JsonSerializerOptions options) => _prepare(options);

    /// <summary>Sets the new version in the value after it was written, if the value has a settable version.</summary>
    internal void SetVersion(OperationReply reply, JsonSerializerOptions options)
    {
        if (reply.Entry is { } entry)
            _setVersion?.Invoke(entry, options);
    }

    private static EntryChange Put<T>(string key, T value, Func<JsonSerializerOptions, Expected> getExpected) => new(
        key,
        prepare: options => (getExpected(options), Operation.Put(key, JsonValues.Write(key, value, options))),
        setVersion: (entry, options) => JsonValues.SetVersion(entry, value, options));
}
