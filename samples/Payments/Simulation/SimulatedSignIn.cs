using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;

namespace Payments.Simulation;

/// <summary>A placeholder that provides NO real authentication. It trusts the name in the <c>Customer</c> header.</summary>
public sealed class SimulatedSignIn : IAuthenticationHandler
{
    public const string Header = "Customer";

    private HttpContext _context = null!;

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
    {
        _context = context;
        return Task.CompletedTask;
    }

    public Task<AuthenticateResult> AuthenticateAsync()
    {
        if (_context.Request.Headers[Header] is not [{ Length: > 0 } customer])
            return Task.FromResult(AuthenticateResult.NoResult());

        var identity = new ClaimsIdentity([new Claim(ClaimTypes.NameIdentifier, customer)], nameof(SimulatedSignIn));
        var ticket = new AuthenticationTicket(new ClaimsPrincipal(identity), nameof(SimulatedSignIn));
        return Task.FromResult(AuthenticateResult.Success(ticket));
    }

    public Task ChallengeAsync(AuthenticationProperties? properties) => Results.Unauthorized().ExecuteAsync(_context);

    public Task ForbidAsync(AuthenticationProperties? properties) => Results.StatusCode(403).ExecuteAsync(_context);
}
