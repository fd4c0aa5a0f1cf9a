using RedisLocking.Mutexes;
using RedisLocking.Permits;
using RedisLocking.Tests.Sessions;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Scripting;

/// <summary>Tests locks on a server that rejects undeclared keys in a script unless the script has the flag that allows them.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class UndeclaredKeyTests
{
    private const string UndeclaredKeysFlag = "--!df flags=allow-undeclared-keys\n";

    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    [Fact]
    public void Undeclared_keys_flag_is_the_first_line_and_frequent_scripts_omit_it()
    {
        MutexScripts.Default.Poll.Text.ShouldStartWith(UndeclaredKeysFlag);
        MutexScripts.For(holdOff: TimeSpan.FromSeconds(5)).Acquire.Text.ShouldStartWith(UndeclaredKeysFlag);
        foreach (var scripts in new[] { MutexScripts.Default, PermitScripts.Default })
        {
            foreach (var script in new[] { scripts.Acquire, scripts.Release, scripts.Renew })
                script.Text.ShouldNotContain(UndeclaredKeysFlag);
        }

        MutexScripts.Default.Acquire.Flagged!.Text.ShouldBe(UndeclaredKeysFlag + MutexScripts.Default.Acquire.Text);
    }

    [Fact]
    public async Task Session_locks_are_held_until_the_session_expires_when_undeclared_keys_are_rejected()
    {
        await using var redis = await VendorRedis.StartAsync(VendorRule.DeclaredKeysOnly);
        using var crashed = Open(redis.ConnectionString);
        using var locks = Open(redis.ConnectionString);
        var session = await crashed.OpenSessionAsync(LongDuration);
        for (var number = 0; number < 40; number += 2)
            await session.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero);
        (await locks.Mutex("order:0").TryAcquireAsync()).ShouldBeNull();

        await redis.Primaries[0].DeleteSessionAsync();

        await locks.ReadLock("order:0").AcquireAsync(TimeSpan.Zero);
        await locks.AllOf("order:1", "order:2").AcquireAsync(TimeSpan.Zero);
        await locks.Election("order:4").CampaignAsync("leader").WithTestTimeout();

        // These acquires are batched, and the batches alternate between free and orphaned locks.
        var leases = await Task.WhenAll(Enumerable.Range(5, 35).Select(number => locks.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask()));
        leases.Select(lease => lease.FencingToken).ShouldBeUnique();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Batched_releases_all_succeed_when_one_lock_has_a_waiter(bool isMutex)
    {
        await using var redis = await VendorRedis.StartAsync(VendorRule.DeclaredKeysOnly);
        using var locks = Open(redis.ConnectionString);
        using var others = Open(redis.ConnectionString);
        var leases = await Task.WhenAll(Enumerable.Range(0, 30).Select(number => CreateLock(locks, number).AcquireAsync(TimeSpan.Zero).AsTask()));
        var waiting = CreateLock(others, 29).AcquireAsync(LongDuration).AsTask();
        await redis.Primaries[0].UntilQueuedAsync("locks:{order:29}");

        (await Task.WhenAll(leases.Select(lease => lease.ReleaseAsync().AsTask()))).ShouldAllBe(wasHeld => wasHeld);

        (await waiting.WithTestTimeout()).FencingToken.ShouldBeGreaterThan(leases[29].FencingToken);

        IDistributedLock CreateLock(RedisLockProvider provider, int number) =>
            isMutex ? provider.Mutex($"order:{number}") : provider.WriteLock($"order:{number}");
    }

    [Fact]
    public async Task Denied_session_key_is_an_error_rather_than_a_conflict()
    {
        await using var redis = await RestrictedRedis.StartAsync();

        // The holder's ID refers to a session (after the "@"), whose key the following rules don't allow.
        await redis.Administrator.SendAsync("SET", "locks:{order}", "v1/web/1/aaaaaaaaaaaa/1@0123456789abcdef01234567");
        await redis.AllowOnlyAsync(["+@all", "&*", "~locks:{*", "~locks:token*"]);
        using var locks = Open(redis.Server.ConnectionString);

        Func<Task>[] calls =
        [
            async () => await locks.Mutex("order").TryAcquireAsync(),
            async () => await locks.Mutex("order").AcquireAsync(LongDuration),
            async () => await locks.ReadLock("order").TryAcquireAsync(),
            async () => await locks.Administration.FindAsync("order"),
        ];

        foreach (var call in calls)
            (await Should.ThrowAsync<LockUnavailableException>(call)).Message.ShouldContain("lacks a permission");
    }

    [Fact]
    public async Task Denied_queue_access_is_an_error_rather_than_an_empty_queue()
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await redis.AllowOnlyAsync(["+@all", "&*", "~*", "-zcard"]);
        using var locks = Open(redis.Server.ConnectionString);

        (await Should.ThrowAsync<LockUnavailableException>(async () => await locks.Administration.FindAsync("order"))).Message.ShouldContain("+zcard");
    }

    private static RedisLockProvider Open(string connectionString) =>
        Providers.Open(connectionString, options => options.OperationDeadline = TimeSpan.FromSeconds(30));
}
