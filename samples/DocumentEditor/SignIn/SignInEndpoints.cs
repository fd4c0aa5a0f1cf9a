using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;

namespace DocumentEditor.SignIn;

/// <summary>The body of <c>POST /api/user</c>.</summary>
public sealed record SignInRequest(string? Name);

/// <summary>The response to <c>GET /api/user</c>. The name is null if no user is signed in.</summary>
public sealed record SignedIn(string? Name, bool IsAdministrator);

public static class SignInEndpoints
{
    public static void AddStandInSignIn(this IHostApplicationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddAuthentication(StandInAuthentication.SchemeName)
            .AddScheme<AuthenticationSchemeOptions, StandInAuthentication>(StandInAuthentication.SchemeName, configureOptions: null);
        builder.Services.AddAuthorization();
    }

    public static void MapSignIn(this IEndpointRouteBuilder endpoints)
    {
        var user = endpoints.MapGroup("/api/user");
        user.MapGet("", (ClaimsPrincipal user) => new SignedIn(user.Identity?.Name, user.IsInRole(Roles.Administrator)));

        user.MapPost("", (SignInRequest request, HttpResponse response) =>
        {
            var name = request.Name?.Trim();
            if (!UserName.IsValid(name))
                return Results.Problem(Problems.InvalidUserName().ProblemDetails);

            response.Cookies.Append(StandInAuthentication.CookieName, name!, CreateCookieOptions());
            return Results.NoContent();
        });

        user.MapDelete("", (HttpResponse response) => response.Cookies.Delete(StandInAuthentication.CookieName, CreateCookieOptions()));
    }

    private static CookieOptions CreateCookieOptions() => new() { HttpOnly = true, SameSite = SameSiteMode.Strict };
}
