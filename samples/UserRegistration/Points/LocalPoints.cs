using UserRegistration.Storage;

namespace UserRegistration.Points;

/// <summary>Stores points in this API's ledger instead of calling the points service.</summary>
public sealed class LocalPoints(IPointsLedger ledger) : IPoints
{
    public Task GrantAsync(PointsGrant grant)
    {
        ArgumentNullException.ThrowIfNull(grant);
        return ledger.GrantAsync(grant.UserId, grant.Points);
    }

    public Task<int> GetBalanceAsync(Guid userId) => ledger.GetBalanceAsync(userId);
}
