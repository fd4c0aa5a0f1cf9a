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
        {
            if (!UserName.TryParse(userName, out var name))
                return Problems.InvalidUserName();

            var rows = await users.FindAsync(name);
            return Results.Ok(rows);
        });

        endpoints.MapGet("/points/{userId:guid}", async (Guid userId, IPoints points) =>
        {
            var balance = await points.GetBalanceAsync(userId);
            return new PointsResponse(userId, balance);
        });
    }
}
