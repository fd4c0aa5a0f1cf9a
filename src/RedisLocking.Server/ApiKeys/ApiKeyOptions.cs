using RedisLocking.Server.Settings;
using RedisLocking.Settings;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Represents an API key in the configuration, which contains only the hash of the key.</summary>
internal sealed class ApiKeyOptions
{
    public static readonly SettingDefinition[] Settings = SettingDefinition.FromProperties(typeof(ApiKeyOptions));

    /// <summary>Gets or sets the name of the key, which is used in logs, rate limits and the dashboard.</summary>
    public string? Name { get; set; }

    /// <summary>
    /// Gets or sets <c>sha256:</c> followed by the 64 hexadecimal digits of the key's SHA-256 hash. A key has 256 random bits, so a slow hash function
    /// isn't needed.
    /// </summary>
    public string? Hash { get; set; }

    /// <summary>
    /// Gets or sets the scopes: <c>lock</c>, <c>read</c>, <c>store</c>, <c>store-read</c>, and <c>admin</c>, which includes all others and force-release.
    /// </summary>
    public IList<string> Scopes { get; set; } = [];

    /// <summary>Gets or sets the prefixes of the locks, values and sequences that the key can use. If it's omitted, the key can use all names.</summary>
    public IList<string> Prefixes { get; set; } = [];

    /// <summary>Gets a value indicating whether the prefix list is present but empty, which can remove a restriction by accident.</summary>
    internal bool HasEmptyPrefixList { get; private set; }

    /// <summary>Reads the keys from a section that <see cref="SettingsReader"/> has validated.</summary>
    public static IReadOnlyList<ApiKeyOptions> ReadAll(IConfigurationSection keys) => [.. keys.GetChildren().Select(Read)];

    private static ApiKeyOptions Read(IConfigurationSection key)
    {
        string[] ReadList(string name) => [.. key.GetSection(name).GetChildren().Select(element => element.Value!)];
        var prefixes = ReadList(nameof(Prefixes));
        return new ApiKeyOptions
        {
            Name = key[nameof(Name)],
            Hash = key[nameof(Hash)],
            Scopes = ReadList(nameof(Scopes)),
            Prefixes = prefixes,

            // An empty list has a value, the empty string. Another configuration source can still add elements to it.
            HasEmptyPrefixList = prefixes.Length == 0 && key[nameof(Prefixes)] is not null,
        };
    }
}
