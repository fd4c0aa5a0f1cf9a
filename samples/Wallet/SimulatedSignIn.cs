using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;

namespace Wallet;

/// <summary>A placeholder that provides NO real authentication. It trusts the <c>Tenant</c> and <c>User</c> headers.</summary>
public sealed class SimulatedSignIn : IAuthenticationHandler
{
    private HttpContext _context = null!;

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
    {
        _context = context;
        return Task.CompletedTask;
    }

    public Task<AuthenticateResult> AuthenticateAsync()
    {
        var headers = _context.Request.Headers;
        if (headers["Tenant"] is not [{ Length: > 0 } tenant] || headers["User"] is not [{ Length: > 0 } user])
            return Task.FromResult(AuthenticateResult.NoResult());

        var identity = new ClaimsIdentity([new Claim("tenant", tenant), new Claim("sub", user)], nameof(SimulatedSignIn));
        var ticket = new AuthenticationTicket(new ClaimsPrincipal(identity), nameof(SimulatedSignIn));
        return Task.FromResult(AuthenticateResult.Success(ticket));
    }

    public Task ChallengeAsync(AuthenticationProperties? properties) => Results.Unauthorized().ExecuteAsync(_context);

    public Task ForbidAsync(AuthenticationProperties? properties) => Results.StatusCode(403).ExecuteAsync(_context);
}
