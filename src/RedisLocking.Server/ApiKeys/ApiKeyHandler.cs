using System.Diagnostics.CodeAnalysis;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.Server.ApiKeys;

/// <summary>Authenticates callers by <c>Authorization: Bearer KEY</c> or <c>X-Api-Key: KEY</c>.</summary>
internal sealed class ApiKeyHandler(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logger, UrlEncoder encoder, ApiKeyRing keys)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logger, encoder)
{
    public const string SchemeName = "ApiKey";

    private const string BearerPrefix = "Bearer ";

    protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(Authenticate());

    protected override Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        Response.Headers[HeaderNames.WWWAuthenticate] = "Bearer realm=\"locks\"";
        return base.HandleChallengeAsync(properties);
    }

    private AuthenticateResult Authenticate()
    {
        if (keys.AllowsAnonymous)
            return AuthenticateResult.Success(new AuthenticationTicket(CallerClaims.Anonymous, SchemeName));
        if (!TryReadKey(Request, out var key))
            return AuthenticateResult.NoResult();
        if (keys.Find(key) is not { } apiKey)
            return AuthenticateResult.Fail("The API key is unknown.");

        Context.Features.Set(apiKey.Revocation);
        return AuthenticateResult.Success(new AuthenticationTicket(apiKey.Principal, SchemeName));
    }

    /// <summary>Determines whether the request contains an API key, even an unknown one.</summary>
    public static bool HasKey(HttpRequest request) => TryReadKey(request, out _);

    private static bool TryReadKey(HttpRequest request, [NotNullWhen(true)] out string? key)
    {
        var authorization = request.Headers.Authorization.ToString();
        key = authorization.StartsWith(BearerPrefix, StringComparison.OrdinalIgnoreCase)
            ? authorization[BearerPrefix.Length..].Trim()
            : request.Headers["X-Api-Key"].ToString();
        return key.Length > 0;
    }
}
