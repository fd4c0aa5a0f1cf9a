using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>Rewrites scripts before they reach the server, and maps between the original and rewritten script hashes.</summary>
internal sealed class RewrittenScripts(Func<string, string> rewrite)
{
    private readonly ConcurrentDictionary<string, string> _scripts = [];
    private readonly ConcurrentDictionary<string, string> _serverHashByClientHash = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<string, string> _clientHashByServerHash = [];

    public bool IsEmpty => _serverHashByClientHash.IsEmpty;

    /// <summary>Returns the request with its script or script hash replaced. Other requests are returned unchanged.</summary>
    public string[] Rewrite(string[] words) => words.Length < 2 ? words : words[0].ToUpperInvariant() switch
    {
        "EVAL" or "EVAL_RO" => [words[0], GetRewrittenScript(words[1]), .. words[2..]],
        "EVALSHA" or "EVALSHA_RO" => [words[0], GetServerHash(words[1]), .. words[2..]],
        "SCRIPT" when words[1].Equals("LOAD", StringComparison.OrdinalIgnoreCase) => [.. words[..2], .. words[2..].Select(GetRewrittenScript)],
        "SCRIPT" when words[1].Equals("EXISTS", StringComparison.OrdinalIgnoreCase) => [.. words[..2], .. words[2..].Select(GetServerHash)],
        _ => words,
    };

    public string GetClientHash(string serverHash) => _clientHashByServerHash.GetValueOrDefault(serverHash, serverHash);

    private string GetServerHash(string clientHash) => _serverHashByClientHash.GetValueOrDefault(clientHash, clientHash);

    private string GetRewrittenScript(string script) => _scripts.GetOrAdd(script, RewriteAndRecordHashes);

    private string RewriteAndRecordHashes(string script)
    {
        var rewritten = rewrite(script);
        if (rewritten != script)
        {
            var clientHash = ComputeHash(script);
            var serverHash = ComputeHash(rewritten);
            _clientHashByServerHash[serverHash] = clientHash;
            _serverHashByClientHash[clientHash] = serverHash;
        }

        return rewritten;
    }

#pragma warning disable CA5350 // Redis identifies cached scripts by their SHA-1.
    private static string ComputeHash(string script) => Convert.ToHexStringLower(SHA1.HashData(Encoding.Latin1.GetBytes(script)));
#pragma warning restore CA5350
}
