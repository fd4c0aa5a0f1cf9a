namespace RedisLocking.Server.Problems;

/// <summary>Adds notices to successful responses. They're in a header, because a strict client might reject unknown properties in the body.</summary>
internal static class Notices
{
    public const string Header = "RedisLocking-Notice";

    /// <summary>Adds a notice to the response.</summary>
    /// <param name="context">The request.</param>
    /// <param name="text">An ASCII sentence that contains no unescaped user input.</param>
    public static void Add(HttpContext context, string text) => context.Response.Headers.Append(Header, text);
}
