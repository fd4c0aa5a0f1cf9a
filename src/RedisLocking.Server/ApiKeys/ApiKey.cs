using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using System.Security.Cryptography;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Represents an API key that the service accepts.</summary>
internal sealed class ApiKey
{
    private const string HashPrefix = "sha256:";
    private const int HashDigitCount = 2 * SHA256.HashSizeInBytes;

    private readonly byte[] _hash;

    /// <summary>Creates a key from validated options.</summary>
    /// <param name="options">The options.</param>
    /// <param name="previousKeys">The keys that were accepted before the key file was reloaded.</param>
    public ApiKey(ApiKeyOptions options, IEnumerable<ApiKey> previousKeys)
    {
        if (!TryReadHash(options.Hash, out var hash))
            throw new ArgumentException("The key's options were not validated.", nameof(options));

        _hash = hash;
        Name = options.Name!;
        Principal = CallerClaims.CreatePrincipal(options.Name!, options.Scopes, options.Prefixes);

        // If the key has lost no permission, its open requests continue, and a later reload must still be able to cancel them.
        var previous = FindSameKey(previousKeys);
        Revocation = previous is not null && Principal.HasAllPermissionsOf(previous.Principal) ? previous.Revocation : new KeyRevocation();
    }

    /// <summary>Gets the name of the key.</summary>
    public string Name { get; }

    /// <summary>Gets the principal of a caller that uses this key.</summary>
    public ClaimsPrincipal Principal { get; }

    /// <summary>Gets the signal that cancels the open requests of this key.</summary>
    public KeyRevocation Revocation { get; }

    /// <summary>Cancels the open requests of this key if it's missing from <paramref name="newKeys"/> or has lost a permission.</summary>
    public void RevokeIfRemovedOrNarrowed(IEnumerable<ApiKey> newKeys)
    {
        var replacement = FindSameKey(newKeys);
        if (replacement?.Revocation != Revocation)
            Revocation.Revoke(replacement?.Principal);
    }

    /// <summary>Determines whether <paramref name="digest"/> is the hash of this key. The comparison takes constant time.</summary>
    public bool Matches(ReadOnlySpan<byte> digest) => CryptographicOperations.FixedTimeEquals(_hash, digest);

    /// <summary>Returns the configuration errors of the keys. If there are any, none of the keys is accepted.</summary>
    public static IEnumerable<string> FindErrors(IReadOnlyList<ApiKeyOptions> keys)
    {
        foreach (var (index, key) in keys.Index())
        {
            foreach (var error in FindErrors(key))
                yield return $"API key {index + 1} ({key.Name ?? "without a name"}): {error}";
        }

        foreach (var error in FindDuplicateNames(keys))
            yield return error;
    }

    /// <summary>Returns warnings for settings that are valid but probably unintended.</summary>
    public static IEnumerable<string> FindWarnings(IEnumerable<ApiKeyOptions> keys) => keys.SelectMany(FindWarnings);

    // If multiple entries have the same hash, authentication uses the last one.
    private ApiKey? FindSameKey(IEnumerable<ApiKey> keys) => keys.LastOrDefault(key => key._hash.AsSpan().SequenceEqual(_hash));

    private static IEnumerable<string> FindDuplicateNames(IEnumerable<ApiKeyOptions> keys) => keys
        .GroupBy(key => key.Name, StringComparer.Ordinal)
        .Where(group => group.Count() > 1)
        .Select(group => $"There are two API keys with the name '{group.Key}'.");

    private static IEnumerable<string> FindWarnings(ApiKeyOptions key)
    {
        foreach (var prefix in key.Prefixes)
        {
            if (prefix.EndsWith('*'))
            {
                yield return $"API key '{key.Name}' has the prefix '{prefix}', which matches only names with an asterisk, because wildcards aren't supported. "
                    + $"Use '{prefix.TrimEnd('*')}' to match all names that start with it.";
            }
            else if (prefix.Contains(',', StringComparison.Ordinal))
            {
                yield return $"API key '{key.Name}' has the prefix '{prefix}', which matches only names with a comma. "
                    + "Specify each prefix as a separate element of the list.";
            }
            else if (prefix != prefix.Trim() || prefix.StartsWith('"'))
            {
                yield return $"API key '{key.Name}' has the prefix '{prefix}', which matches only names with the same white space and quotes.";
            }
        }
    }

    private static IEnumerable<string> FindErrors(ApiKeyOptions key)
    {
        if (key.HasEmptyPrefixList)
            yield return "Prefixes is an empty list. Specify a prefix or remove the key. To allow all names, omit Prefixes.";
        if (string.IsNullOrWhiteSpace(key.Name))
            yield return "Name is missing.";
        if (!TryReadHash(key.Hash, out _))
            yield return $"Hash must be '{HashPrefix}' followed by the 64 hexadecimal digits of the key's SHA-256 hash, as printed by 'create-key'.";
        if (key.Scopes.Count == 0)
            yield return $"Scopes is empty. The valid scopes are {string.Join(", ", Scopes.All)}.";
        foreach (var unknown in key.Scopes.Except(Scopes.All, StringComparer.Ordinal))
            yield return $"Scopes has '{unknown}'. The valid scopes are {string.Join(", ", Scopes.All)}.";
        if (key.Prefixes.Any(string.IsNullOrEmpty))
            yield return "Prefixes has an empty element. Remove Prefixes to allow all names.";
    }

    /// <summary>Parses <c>sha256:</c> followed by 64 hexadecimal digits.</summary>
    private static bool TryReadHash(string? text, [NotNullWhen(true)] out byte[]? hash)
    {
        hash = null;
        if (text is null || !text.StartsWith(HashPrefix, StringComparison.Ordinal) || text.Length != HashPrefix.Length + HashDigitCount)
            return false;
        var bytes = new byte[SHA256.HashSizeInBytes];
        var status = Convert.FromHexString(text.AsSpan(HashPrefix.Length), bytes, out _, out _);
        if (status != System.Buffers.OperationStatus.Done)
            return false;
        hash = bytes;
        return true;
    }
}
