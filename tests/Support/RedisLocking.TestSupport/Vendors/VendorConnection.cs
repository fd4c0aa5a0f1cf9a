using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>Applies a vendor's rules to one connection, and hides the rewritten scripts and the real server ports from the client.</summary>
/// <param name="rules">The rules to apply.</param>
/// <param name="scripts">The wrapped scripts, which all connections share.</param>
/// <param name="proxyPorts">A map from the port of each cluster node to the port of its proxy.</param>
internal sealed partial class VendorConnection(
    IReadOnlyList<VendorRule> rules, RewrittenScripts scripts, IReadOnlyDictionary<string, string> proxyPorts) : IConnectionRewriter
{
    // This command is sent in place of a rejected command, so that the error arrives in order and aborts any transaction.
    private const string UnknownCommand = "REFUSED-BY-VENDOR";

    private readonly ConcurrentQueue<string> _errors = [];
    private readonly ReplyFramer _replies = new();
    private readonly List<string> _transactionKeys = [];
    private bool _isInTransaction;

    public byte[] RewriteRequest(byte[] request)
    {
        var words = RespRequest.Parse(request);
        if (words.Length == 0)
            return request;

        var call = ParseCall(words);
        var rejection = rules.Select(rule => rule.GetError(call)).FirstOrDefault(error => error is not null);
        if (rejection is not null)
        {
            _errors.Enqueue(rejection);
            return RespRequest.Format(UnknownCommand);
        }

        TrackTransaction(call);
        return RespRequest.Format(scripts.Rewrite(words));
    }

    public ReadOnlyMemory<byte> RewriteReplies(ReadOnlyMemory<byte> bytes) =>
        Encoding.Latin1.GetBytes(string.Concat(_replies.Take(bytes.Span).Select(RewriteReply)));

    private VendorCall ParseCall(string[] words)
    {
        var name = words[0].ToUpperInvariant();
        var subcommand = words.Length < 2 || CommandKeys.IsScript(name) ? "" : words[1].ToUpperInvariant();
        List<string> keys = [.. CommandKeys.GetKeys([name, .. words[1..]])];
        List<string> transactionKeys = _isInTransaction || name == "WATCH" ? _transactionKeys : [];
        return new VendorCall(name, subcommand, keys, _isInTransaction, transactionKeys);
    }

    private void TrackTransaction(VendorCall call)
    {
        if (call.Name == "MULTI")
            _isInTransaction = true;
        else if (call.Name is "EXEC" or "DISCARD")
            _isInTransaction = false;

        if (_isInTransaction || call.Name == "WATCH")
            _transactionKeys.AddRange(call.Keys);
        else if (call.Name is "EXEC" or "DISCARD" or "UNWATCH")
            _transactionKeys.Clear();
    }

    // A replaced hash or port has the same length as the original, so RESP length prefixes remain valid.
    private string RewriteReply(string reply)
    {
        var isRejection = reply.StartsWith("-ERR unknown command", StringComparison.Ordinal) && reply.Contains(UnknownCommand, StringComparison.Ordinal);
        if (isRejection && _errors.TryDequeue(out var error))
            return $"-{error}\r\n";

        reply = HashRegex().Replace(reply, hash => scripts.GetClientHash(hash.Value));
        return proxyPorts.Count == 0 ? reply : PortRegex().Replace(reply, port => proxyPorts.GetValueOrDefault(port.Value, port.Value));
    }

    [GeneratedRegex("[0-9a-f]{40}")]
    private static partial Regex HashRegex();

    // Matches a port in MOVED, ASK, CLUSTER NODES, CLUSTER SLOTS, and CLUSTER SHARDS replies.
    [GeneratedRegex(@"(?<=127\.0\.0\.1:|127\.0\.0\.1\r\n:|\nport\r\n:)[0-9]{5}")]
    private static partial Regex PortRegex();
}
