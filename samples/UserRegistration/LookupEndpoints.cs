using UserRegistration.Points;
using UserRegistration.Users;

namespace UserRegistration;

/// <summary>The response to <c>GET /points/{userId}</c>.</summary>
public sealed record PointsResponse(Guid UserId, int Points);

/// <summary>Maps the endpoints that return the stored users and their points.</summary>
public static class LookupEndpoints
{
    public static void MapLookups(this IEndpointRouteBuilder endpoints)
    {
        // Returns every row for the name. The lock prevents more than one.
        endpoints.MapGet("/users", async (string? userName, IUserStore users) =>
            UserName.TryParse(userName, out var name) ? Results.Ok(await users.FindAsync(name)) : Problems.InvalidUserName());

        endpoints.MapGet("/points/{userId:guid}", async (Guid userId, IPoints points) =>
            new PointsResponse(userId, await points.BalanceAsync(userId)));
    }
}
