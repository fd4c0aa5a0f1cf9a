using UserRegistration.Storage;

namespace PointsService;

public sealed record PointsGrant(int Points);

public sealed record PointsBalance(Guid UserId, int Points);

public sealed record PointsTotal(long Points);

public static class PointsEndpoints
{
    public static void MapPoints(this IEndpointRouteBuilder endpoints)
    {
        // PUT is idempotent, so the user receives the points once even if the request is retried after a lost response.
        endpoints.MapPut("/points/{userId:guid}", async (Guid userId, PointsGrant grant, IPointsLedger ledger) =>
        {
            if (grant.Points < 0)
                return Results.Problem("points must be 0 or more.", statusCode: StatusCodes.Status400BadRequest);

            await ledger.GrantAsync(userId, grant.Points);
            return Results.Ok(new PointsBalance(userId, grant.Points));
        });

        endpoints.MapGet("/points/{userId:guid}", async (Guid userId, IPointsLedger ledger) =>
        {
            var points = await ledger.GetBalanceAsync(userId);
            return new PointsBalance(userId, points);
        });

        endpoints.MapGet("/points", async (IPointsLedger ledger) =>
        {
            var total = await ledger.GetTotalAsync();
            return new PointsTotal(total);
        });
    }
}
