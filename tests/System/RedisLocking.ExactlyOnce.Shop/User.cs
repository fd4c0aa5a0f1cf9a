namespace RedisLocking.ExactlyOnce.Shop;

public sealed record NewUser(string Email);

/// <summary>Represents a registered user. Each run of a handler generates a new ID.</summary>
public sealed record User(string Id, string Email, int StoredByProcess)
{
    public static User Create(string email) => new(Guid.NewGuid().ToString("N"), email, Environment.ProcessId);
}
