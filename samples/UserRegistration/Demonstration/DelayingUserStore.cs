using Microsoft.Extensions.Options;
using RedisLocking;
using UserRegistration.Points;
using UserRegistration.Users;

namespace UserRegistration.Demonstration;

/// <summary>Waits for <see cref="RegistrationOptions.ThinkTime"/> before storing a user, to make the race condition reproducible.</summary>
public sealed class DelayingUserStore(IUserStore store, TimeProvider time, IOptions<RegistrationOptions> options) : IUserStore
{
    public Task<IReadOnlyList<User>> FindAsync(UserName name) => store.FindAsync(name);

    public async Task<bool> AddAsync(UserName name, User user, PointsGrant grant, RegistrationResponse registered, ILockLease lease)
    {
        await Task.Delay(options.Value.ThinkTime, time);
        return await store.AddAsync(name, user, grant, registered, lease);
    }

    public Task<IReadOnlyList<PointsGrant>> GetUnsentGrantsAsync() => store.GetUnsentGrantsAsync();

    public Task MarkSentAsync(PointsGrant grant) => store.MarkSentAsync(grant);
}
