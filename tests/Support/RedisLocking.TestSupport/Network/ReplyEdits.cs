using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>Replaces strings in replies to simulate a different server product.</summary>
public sealed class ReplyEdits : IConnectionRewriter
{
    private readonly (string From, string To)[] _edits;

    private ReplyEdits((string From, string To)[] edits) => _edits = edits;

    /// <summary>Starts a proxy that applies the specified replacements.</summary>
    /// <param name="serverPort">The port of the server.</param>
    /// <param name="edits">The strings to find and their replacements, which must have the same length.</param>
    public static TcpProxy StartProxy(int serverPort, params (string From, string To)[] edits) => TcpProxy.Start(serverPort, () => new ReplyEdits(edits));

    byte[] IConnectionRewriter.RewriteRequest(byte[] request) => request;

    // On the loopback interface, a short reply arrives in a single read.
    ReadOnlyMemory<byte> IConnectionRewriter.RewriteReplies(ReadOnlyMemory<byte> bytes)
    {
        var text = Encoding.Latin1.GetString(bytes.Span);
        foreach (var edit in _edits)
            text = text.Replace(edit.From, edit.To, StringComparison.Ordinal);
        return Encoding.Latin1.GetBytes(text);
    }
}
