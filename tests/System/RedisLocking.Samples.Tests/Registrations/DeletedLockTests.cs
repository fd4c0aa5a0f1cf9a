using System.Net;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;
using UserRegistration;
using UserRegistration.Points;
using UserRegistration.Users;

namespace RedisLocking.Samples.Tests.Registrations;

/// <summary>
/// Tests the Redis user store when a lock is deleted while it's held. The holder writes before its next renewal, 10 seconds later, can detect
/// the loss.
/// </summary>
public sealed class DeletedLockTests(RedisServerFixture redis)
{
    private readonly string _keySpace = $"deleted-{Guid.NewGuid():N}";
    private readonly TaskCompletionSource _hasChecked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _mayStore = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Redis_rejects_a_write_after_the_lock_is_deleted_when_fencing_is_enabled()
    {
        var (late, other, userCount) = await RegisterOnBothAsync(useFence: true);

        other.ShouldBe(HttpStatusCode.Created);
        late.ShouldBe(HttpStatusCode.ServiceUnavailable);
        userCount.ShouldBe(1);
    }

    [Fact]
    public async Task Deleted_lock_causes_a_duplicate_user_when_fencing_is_disabled()
    {
        var (late, other, userCount) = await RegisterOnBothAsync(useFence: false);

        other.ShouldBe(HttpStatusCode.Created);
        late.ShouldBe(HttpStatusCode.Created);
        userCount.ShouldBe(2);
    }

    private async Task<(HttpStatusCode Late, HttpStatusCode Other, int UserCount)> RegisterOnBothAsync(bool useFence)
    {
        await using var a = Start(useFence, services => services.AddSingleton<IUserStore>(
            provider => new PausingUserStore(ActivatorUtilities.CreateInstance<RedisUserStore>(provider), _hasChecked, _mayStore.Task)));
        await using var b = Start(useFence);

        var late = a.RegisterAsync("Ada");
        await _hasChecked.Task.WithTestTimeout();

        // Delete the lock while the first instance is between its check and its write.
        var deleted = await redis.Server.CliAsync("DEL", $"{_keySpace}:locks:{{register:ada}}");
        deleted.Number.ShouldBe(1);
        using var other = await b.RegisterAsync("Ada");
        _mayStore.SetResult();

        using var response = await late.WithTestTimeout();
        return (response.StatusCode, other.StatusCode, (await b.FindUsersAsync("Ada")).Count);
    }

    private RegistrationApi Start(bool useFence, Action<IServiceCollection>? services = null) => new(
        new Dictionary<string, string>
        {
            ["ConnectionStrings:Redis"] = redis.Server.ConnectionString,
            ["KeySpace"] = _keySpace,
            ["Registration:UseFence"] = $"{useFence}",
        },
        services);

    /// <summary>Signals that a registration is about to store its user, and waits for permission to continue.</summary>
    private sealed class PausingUserStore(IUserStore store, TaskCompletionSource hasChecked, Task mayStore) : IUserStore
    {
        public Task<IReadOnlyList<User>> FindAsync(UserName name) => store.FindAsync(name);

        public async Task<bool> AddAsync(UserName name, User user, PointsGrant grant, RegistrationResponse registered, ILockLease lease)
        {
            hasChecked.SetResult();
            await mayStore;
            return await store.AddAsync(name, user, grant, registered, lease);
        }

        public Task<IReadOnlyList<PointsGrant>> GetUnsentGrantsAsync() => store.GetUnsentGrantsAsync();

        public Task MarkSentAsync(PointsGrant grant) => store.MarkSentAsync(grant);
    }
}
