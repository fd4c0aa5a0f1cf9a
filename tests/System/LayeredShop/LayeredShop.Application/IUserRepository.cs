namespace LayeredShop.Application;

public sealed record User(string Id, string Email, int StoredByProcess);

/// <summary>Stores users. Each method that writes also saves its changes.</summary>
public interface IUserRepository
{
    Task<User[]> FindAsync(string email);

    Task AddAsync(User user);

    Task QueueWelcomeEmailAsync(User user);
}
