using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>Rewrites scripts before they reach the server, and maps between the original and rewritten script hashes.</summary>
internal sealed class RewrittenScripts(Func<string, string> change)
{
    private readonly ConcurrentDictionary<string, string> _scripts = [];
    private readonly ConcurrentDictionary<string, string> _serverHashes = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<string, string> _clientHashes = [];

    public bool IsEmpty => _serverHashes.IsEmpty;

    /// <summary>Returns the request with its script or script hash replaced. Other requests are returned unchanged.</summary>
    public string[] Rewrite(string[] words) => words.Length < 2 ? words : words[0].ToUpperInvariant() switch
    {
        "EVAL" or "EVAL_RO" => [words[0], GetRewrittenScript(words[1]), .. words[2..]],
        "EVALSHA" or "EVALSHA_RO" => [words[0], GetServerHash(words[1]), .. words[2..]],
        "SCRIPT" when words[1].Equals("LOAD", StringComparison.OrdinalIgnoreCase) => [.. words[..2], .. words[2..].Select(GetRewrittenScript)],
        "SCRIPT" when words[1].Equals("EXISTS", StringComparison.OrdinalIgnoreCase) => [.. words[..2], .. words[2..].Select(GetServerHash)],
        _ => words,
    };

    public string GetClientHash(string serverHash) => _clientHashes.GetValueOrDefault(serverHash, serverHash);

    private string GetServerHash(string clientHash) => _serverHashes.GetValueOrDefault(clientHash, clientHash);

    private string GetRewrittenScript(string script) => _scripts.GetOrAdd(script, RewriteAndRecordHashes);

    private string RewriteAndRecordHashes(string script)
    {
        var changed = change(script);
        if (changed != script)
        {
            var clientHash = ComputeHash(script);
            var serverHash = ComputeHash(changed);
            _clientHashes[serverHash] = clientHash;
            _serverHashes[clientHash] = serverHash;
        }

        return changed;
    }

#pragma warning disable CA5350 // Redis identifies cached scripts by their SHA-1.
    private static string ComputeHash(string script) => Convert.ToHexStringLower(SHA1.HashData(Encoding.Latin1.GetBytes(script)));
#pragma warning restore CA5350
}
