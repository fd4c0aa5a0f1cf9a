using UserRegistration.Users;

namespace UserRegistration.Points;

/// <summary>
/// Sends grants from the outbox. If the points service is unavailable, the grant stays in the outbox and is sent later, so the registration
/// still succeeds.
/// </summary>
public sealed class PointsDelivery(IUserStore users, IPoints points, ILogger<PointsDelivery> logger)
{
    public async Task TryDeliverAsync(PointsGrant grant)
    {
        ArgumentNullException.ThrowIfNull(grant);
        try
        {
            await points.GrantAsync(grant);
            await users.MarkSentAsync(grant); // If this fails, the grant is sent again, which is safe because it's idempotent.
        }
        catch (Exception failure) when (Outage.IsTransientFailure(failure))
        {
            logger.LogWarning("Failed to send the points for user {UserId}. Delivery will be retried: {Failure}", grant.UserId, failure.Message);
        }
    }

    public async Task TryDeliverUnsentAsync(CancellationToken cancellationToken)
    {
        try
        {
            var unsent = await users.GetUnsentGrantsAsync();
            foreach (var grant in unsent)
            {
                cancellationToken.ThrowIfCancellationRequested();
                await TryDeliverAsync(grant);
            }
        }
        catch (Exception failure) when (Outage.IsTransientFailure(failure))
        {
            logger.LogWarning("Failed to read the unsent grants: {Failure}", failure.Message);
        }
    }
}
