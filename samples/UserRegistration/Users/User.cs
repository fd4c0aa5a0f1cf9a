namespace UserRegistration.Users;

/// <summary>Represents a stored user.</summary>
public sealed record User(Guid Id, string UserName, DateTimeOffset RegisteredAt);
