using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that each feature works for a user with exactly the permissions that docs/operations/redis.md lists for it.</summary>
[Tier.System]
public sealed class FeaturePermissionTests : IAsyncLifetime
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);
    private static readonly LeaseOptions MinHold = new() { MinHold = TimeSpan.FromSeconds(1) };

    private RestrictedRedis _redis = null!;

    public async ValueTask InitializeAsync() => _redis = await RestrictedRedis.StartAsync();

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    [Theory]
    [InlineData("mutexes", DocumentedPermissions.Mutexes)]
    [InlineData("sessions", DocumentedPermissions.Mutexes)]
    [InlineData("detached leases", DocumentedPermissions.Mutexes)]
    [InlineData("readers and writers", "reader-writer locks")]
    [InlineData("semaphores", "reader-writer locks")]
    [InlineData("multi-locks", "reader-writer locks")]
    [InlineData("mutexes with a MinHold", DocumentedPermissions.Mutexes)]
    [InlineData("semaphores with a MinHold", "reader-writer locks")]
    [InlineData("elections", "elections")]
    [InlineData("jobs", "idempotent endpoints")]
    [InlineData("administration", "administration")]
    public async Task Feature_works_with_only_its_documented_permissions(string feature, string row)
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.GetRequiredRules(row));
        await using var a = Providers.Open(_redis.Server);
        await using var b = Providers.Open(_redis.Server);

        var exercise = feature switch
        {
            "mutexes" => HandOffAsync(a.Mutex("order:42"), b.Mutex("order:42")),
            "sessions" => UseSessionsAsync(a, b),
            "detached leases" => UseDetachedLeasesAsync(a, b),
            "readers and writers" => HandOffAsync(a.ReadLock("catalog"), b.WriteLock("catalog")),
            "semaphores" => HandOffAsync(a.Semaphore("smtp", 1), b.Semaphore("smtp", 1)),
            "multi-locks" => HandOffAsync(a.AllOf(a.Mutex("order:42"), a.WriteLock("catalog")), b.AllOf(b.WriteLock("catalog"), b.Mutex("order:43"))),
            "mutexes with a MinHold" => HandOffAsync(a.Mutex("order:42", MinHold), b.Mutex("order:42")),
            "semaphores with a MinHold" => HandOffAsync(a.Semaphore("smtp", 1, MinHold), b.Semaphore("smtp", 1)),
            "elections" => UseElectionsAsync(a, b),
            "jobs" => a.Job("report").RunOnceAsync(DateTimeOffset.UnixEpoch, (_, _) => Task.CompletedTask),
            _ => UseAdministrationAsync(a, b),
        };
        await exercise;

        (await _redis.GetDenialsAsync("locks:")).ShouldBeEmpty();
    }

    private async Task HandOffAsync(IDistributedLock first, IDistributedLock second)
    {
        var holder = await first.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await second.TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        var waiting = second.AcquireAsync(LongDuration).AsTask();
        await Eventually.BecomesTrueAsync(async () => (await _redis.Administrator.SendAsync("KEYS", "*:queue")).Items.Count > 0, "the second caller waits");

        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        (await (await waiting.WithTestTimeout()).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private async Task UseSessionsAsync(RedisLockProvider a, RedisLockProvider b)
    {
        await using var session = await a.OpenSessionAsync(TimeSpan.FromSeconds(10)).AsTask().WithTestTimeout();
        await using var other = await b.OpenSessionAsync(TimeSpan.FromSeconds(10)).AsTask().WithTestTimeout();
        await HandOffAsync(session.Mutex("order:42"), other.Mutex("order:42"));
        (await session.CloseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private static async Task UseDetachedLeasesAsync(RedisLockProvider a, RedisLockProvider b)
    {
        var lease = await a.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var detached = b.Attach(await lease.DetachAsync(LongDuration).WithTestTimeout());
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeTrue();
        (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private static async Task UseElectionsAsync(RedisLockProvider a, RedisLockProvider b)
    {
        await using var leadership = await a.Election("billing").CampaignAsync("a").WithTestTimeout();
        await leadership.ProclaimAsync("b").AsTask().WithTestTimeout();

        (await b.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("b");
        (await leadership.ResignAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private static async Task UseAdministrationAsync(RedisLockProvider a, RedisLockProvider b)
    {
        await using var lease = await a.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await b.Administration.ListAllAsync().ToArrayAsync()).ShouldHaveSingleItem().Name.Value.ShouldBe("order:42");
        (await b.Administration.ForceReleaseAsync("order:42").WithTestTimeout()).ShouldNotBeNull();
        await lease.Lost.WaitForCancellationAsync();
    }
}
