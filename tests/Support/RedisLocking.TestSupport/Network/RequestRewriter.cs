namespace RedisLocking.TestSupport;

/// <summary>Replaces a string in scripts before they reach the server, so that a test can inject a bug without changing the product.</summary>
/// <param name="from">The ASCII string to find.</param>
/// <param name="to">The replacement.</param>
public sealed class RequestRewriter(string from, string to) : IConnectionRewriter
{
    private readonly RewrittenScripts _scripts = new(script => script.Replace(from, to, StringComparison.Ordinal));

    /// <summary>Gets a value indicating whether a script was changed, which confirms that the bug was injected.</summary>
    public bool HasRewritten => !_scripts.IsEmpty;

    byte[] IConnectionRewriter.RewriteRequest(byte[] request) => RespRequest.Format(_scripts.Rewrite(RespRequest.Parse(request)));
}
