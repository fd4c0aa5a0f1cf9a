using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Options;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Contains the accepted API keys: the keys from the configuration and from the last valid version of the key file.</summary>
internal sealed class ApiKeyRing
{
    private readonly AccessOptions _options;
    private string? _fileText;
    private volatile IReadOnlyList<ApiKeyOptions> _keyOptions;
    private volatile ApiKey[] _keys;
    private volatile string? _error;

    public ApiKeyRing(IOptions<AccessOptions> options, IHostEnvironment environment)
    {
        _options = options.Value;
        _keyOptions = _options.ApiKeys;
        _keys = [.. _keyOptions.Select(key => new ApiKey(key, previousKeys: []))];
        if (_options.ApiKeysFile is { Length: > 0 } file)
            _ = TryReplace(KeysFile.Read(file)); // A failure is available in Error.

        var hasNoKeys = _keys.Length == 0 && _error is null;
        AllowsAnonymous = _options.AllowAnonymous || (hasNoKeys && environment.IsDevelopment());
    }

    /// <summary>Gets a value indicating whether anonymous callers are accepted. The value doesn't change until the service restarts.</summary>
    public bool AllowsAnonymous { get; }

    /// <summary>Gets the number of accepted keys.</summary>
    public int Count => _keys.Length;

    /// <summary>Gets the error that prevents the current key file from being used, or null if there is none.</summary>
    public string? Error => _error;

    /// <summary>Gets warnings for key settings that are valid but probably unintended.</summary>
    public IEnumerable<string> Warnings => ApiKey.FindWarnings(_keyOptions);

    /// <summary>Replaces the keys from the file if the file has changed and the new keys are valid. Updates <see cref="Error"/>.</summary>
    /// <returns><see langword="true"/> if the keys were replaced.</returns>
    public bool TryReplace(KeysFile file)
    {
        IReadOnlyList<ApiKeyOptions> newKeys = [.. _options.ApiKeys, .. file.Keys];
        _error = file.Error ?? ApiKey.FindErrors(newKeys).FirstOrDefault();
        if (_error is not null || file.Text == _fileText)
            return false;
        _fileText = file.Text;
        _keyOptions = newKeys;
        var previousKeys = _keys;
        _keys = [.. newKeys.Select(key => new ApiKey(key, previousKeys))];

        // Revoke after the replacement, so that a client that reconnects immediately is authenticated with the new keys.
        foreach (var previous in previousKeys)
            previous.RevokeIfRemovedOrNarrowed(_keys);
        return true;
    }

    /// <summary>Returns the entry of an API key, or null if the key is unknown.</summary>
    public ApiKey? Find(string key)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(key), digest);

        // Compare all keys, so that the response time doesn't reveal which one matched.
        ApiKey? found = null;
        foreach (var candidate in _keys)
        {
            if (candidate.Matches(digest))
                found = candidate;
        }

        return found;
    }
}
