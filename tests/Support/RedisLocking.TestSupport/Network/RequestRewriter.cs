namespace RedisLocking.TestSupport;

/// <summary>Replaces a text in the scripts on their way to a server: that is how a bug gets into a product that has no place for one.</summary>
/// <param name="from">What stands in a script, in ASCII.</param>
/// <param name="to">What stands there instead.</param>
public sealed class RequestRewriter(string from, string to) : IConnectionRewriter
{
    private readonly ChangedScripts _scripts = new(script => script.Replace(from, to, StringComparison.Ordinal));

    /// <summary>Whether a script was changed, so that a test knows that its bug was there.</summary>
    public bool HasRewritten => !_scripts.IsEmpty;

    byte[] IConnectionRewriter.RewriteRequest(byte[] request) => RespRequest.Format(_scripts.Rewrite(RespRequest.Parse(request)));
}
