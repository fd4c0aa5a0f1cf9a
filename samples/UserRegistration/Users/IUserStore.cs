using RedisLocking;
using UserRegistration.Points;

namespace UserRegistration.Users;

/// <summary>Stores users and their unsent grants. The store deliberately has no unique constraint, so a name can have multiple rows.</summary>
public interface IUserStore
{
    Task<IReadOnlyList<User>> FindAsync(UserName name);

    /// <summary>Stores the user and the grant atomically. The PostgreSQL store also saves the response, so that it can be replayed.</summary>
    /// <returns>false if nothing was stored because the name already exists. Only the PostgreSQL store checks this, and only if it uses the fence.</returns>
    /// <exception cref="LockLostException">The lease is lost. Nothing was stored.</exception>
    Task<bool> AddAsync(UserName name, User user, PointsGrant grant, RegistrationResponse registered, ILockLease lease);

    /// <summary>Returns the grants that haven't been marked as sent.</summary>
    Task<IReadOnlyList<PointsGrant>> GetUnsentGrantsAsync();

    Task MarkSentAsync(PointsGrant grant);
}
