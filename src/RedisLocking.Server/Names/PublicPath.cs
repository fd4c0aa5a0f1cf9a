using RedisLocking.Server.Settings;

namespace RedisLocking.Server.Names;

/// <summary>Determines the path prefix under which clients reach the service through a proxy.</summary>
internal static class PublicPath
{
    /// <summary>The header that contains the prefix that the proxy has removed.</summary>
    private const string Header = "X-Forwarded-Prefix";

    /// <summary>Returns the prefix for links to the service, which can be empty.</summary>
    public static string GetPrefix(HttpRequest request, string? configured)
    {
        var forwarded = request.Headers[Header].ToString();
        var isValid = forwarded.Length > 0 && PlainPath.IsMatch(forwarded);
        var prefix = isValid ? forwarded : configured;
        return prefix?.TrimEnd('/') ?? "";
    }
}
