using System.Text;

namespace RedisLocking.TestSupport;

/// <summary>Replaces texts in a server's replies, so that it seems to be another product.</summary>
public sealed class ReplyEdits : IConnectionRewriter
{
    private readonly (string From, string To)[] _edits;

    private ReplyEdits((string From, string To)[] edits) => _edits = edits;

    /// <summary>Starts a proxy that makes these edits.</summary>
    /// <param name="serverPort">Where the server listens.</param>
    /// <param name="edits">Texts, and the texts of the same length that replace them.</param>
    public static TcpProxy StartProxy(int serverPort, params (string From, string To)[] edits) => TcpProxy.Start(serverPort, () => new ReplyEdits(edits));

    byte[] IConnectionRewriter.RewriteRequest(byte[] request) => request;

    // On the loopback, a short reply arrives in one piece.
    ReadOnlyMemory<byte> IConnectionRewriter.RewriteReplies(ReadOnlyMemory<byte> bytes) =>
        Encoding.Latin1.GetBytes(_edits.Aggregate(Encoding.Latin1.GetString(bytes.Span), (text, edit) => text.Replace(edit.From, edit.To, StringComparison.Ordinal)));
}
