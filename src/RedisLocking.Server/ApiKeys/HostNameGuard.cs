using System.Net;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.ApiKeys;

/// <summary>
/// Rejects requests for another machine's host name if the service runs in Development without API keys. A web page can point its own name to the
/// developer's machine (DNS rebinding), and <see cref="CrossOriginGuard"/> would accept its requests as same-origin.
/// </summary>
/// <remarks>If <c>AllowedHosts</c> is set, ASP.NET Core checks the host name instead.</remarks>
internal sealed class HostNameGuard(ApiKeyRing keys, IHostEnvironment environment, IConfiguration configuration)
{
    private readonly bool _isEnabled = keys.AllowsAnonymous && environment.IsDevelopment();
    private readonly string _machineName = Dns.GetHostName();

    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var mustCheck = _isEnabled && string.IsNullOrEmpty(configuration["AllowedHosts"]);
        if (!mustCheck || IsLocal(context.Request.Host.Host))
            return next(context);

        throw new ProblemException(
            StatusCodes.Status403Forbidden,
            ProblemCodes.Forbidden,
            "In Development without API keys, the service accepts only localhost, the name of its machine, and IP addresses as the host. "
            + "To use another name, set AllowedHosts to a list such as 'localhost;locks', or use API keys.");
    }

    // An IP address involves no DNS lookup, so it can't be rebound.
    private bool IsLocal(string host) =>
        IPAddress.TryParse(host, out _)
        || host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || host.Equals(_machineName, StringComparison.OrdinalIgnoreCase);
}
