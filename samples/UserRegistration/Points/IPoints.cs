namespace UserRegistration.Points;

/// <summary>Grants and reads welcome points. Grants are idempotent.</summary>
public interface IPoints
{
    Task GrantAsync(PointsGrant grant);

    Task<int> GetBalanceAsync(Guid userId);
}
