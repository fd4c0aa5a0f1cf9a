namespace UserRegistration.Points;

/// <summary>Represents points for a user. The grant is stored together with the user and sent afterward.</summary>
public sealed record PointsGrant(Guid UserId, int Points);
