using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.HoldOffs;

/// <summary>Verifies that a server that was restarted, flushed, or promoted grants no locks while a caller might still rely on a previous lease.</summary>
[Tier.Redis]
public sealed class RestartHoldOffTests
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    [Fact]
    [Tier.System]
    public async Task Unused_server_is_held_off_once()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Open(server, TimeSpan.FromSeconds(4));

        foreach (var distributedLock in CreateEveryKind(locks))
        {
            var failure = await Should.ThrowAsync<LockUnavailableException>(() => distributedLock.TryAcquireAsync().WithTestTimeout());
            failure.Message.ShouldContain("grants nothing for another");
        }

        await UntilGrantingAsync(locks);
        foreach (var distributedLock in CreateEveryKind(locks))
            await (await distributedLock.AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();
        (await server.GetKeysAsync()).ShouldBe(["locks:token", "locks:token:member", "locks:token:promotion"]);
    }

    [Fact]
    public async Task Initialized_server_grants_locks_immediately()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = await OpenInitializedAsync(server);

        // Initializing the server a second time must change nothing.
        await locks.InitializeAsync().WithTestTimeout();

        foreach (var distributedLock in CreateEveryKind(locks))
            await (await distributedLock.AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();
    }

    [Fact]
    public async Task Held_off_server_still_allows_downgrades_and_forced_releases()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = await OpenInitializedAsync(server);
        await using var holder = await locks.Mutex("job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var writer = await locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        // Without its member marker, the server is held off although it still has the locks.
        await server.CliAsync("DEL", "locks:token:member");

        await using var reader = await writer.DowngradeAsync().WithTestTimeout();
        (await locks.Administration.ForceReleaseAsync("job").WithTestTimeout()).ShouldNotBeNull();
        (await locks.Administration.ForceReleaseAsync("catalog").WithTestTimeout()).ShouldNotBeNull();

        await ShouldBeHeldOffAsync(locks);
    }

    [Fact]
    public async Task Without_RestartHoldOff_initialization_writes_no_keys()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server);

        await locks.InitializeAsync().WithTestTimeout();
        await (await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();

        (await server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Fact]
    [Tier.System]
    public async Task Server_that_restarts_without_its_data_grants_no_locks_during_the_hold_off()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = await OpenInitializedAsync(server);
        var before = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await server.RestartAsync();

        await using var others = Open(server);
        await ShouldBeHeldOffAsync(others);
        await ShouldBeHeldOffAsync(others, "another");
        await before.Lost.WaitForCancellationAsync();

        await ExpireHoldOffAsync(server);
        await using var after = await others.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        after.FencingToken.ShouldBeGreaterThan(before.FencingToken);
    }

    [Fact]
    public async Task Flushed_server_grants_no_locks_during_the_hold_off()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = await OpenInitializedAsync(server);
        await using var before = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await server.CliAsync("FLUSHALL");

        await using var others = Open(server);
        await ShouldBeHeldOffAsync(others);

        await ExpireHoldOffAsync(server);
        await using var after = await others.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        after.FencingToken.ShouldBeGreaterThan(before.FencingToken);
    }

    [Fact]
    [Tier.System]
    public async Task After_a_restart_with_data_existing_leases_work_but_no_new_lock_is_granted()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { AppendOnly = true, ExtraArguments = ["--appendfsync", "always"] });
        await using var locks = await OpenInitializedAsync(server);
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var documentLease = await locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await documentLease.DetachAsync(TimeSpan.FromSeconds(20)).WithTestTimeout();
        var detached = locks.Attach(handle);
        await server.RestartAsync();

        await using var others = Open(server);
        await ShouldBeHeldOffAsync(others, "another");
        (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull();
        (await detached.RenewAsync().WithTestTimeout()).ShouldBeTrue();
        (await detached.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await ShouldBeHeldOffAsync(others, "order:42");
        await ShouldBeHeldOffAsync(others, "document:42");

        await ExpireHoldOffAsync(server);
        await using var after = await others.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    [Tier.System]
    public async Task After_a_restart_with_data_a_release_does_not_hand_off_the_lock_during_the_hold_off()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { AppendOnly = true, ExtraArguments = ["--appendfsync", "always"] });
        await using var locks = await OpenInitializedAsync(server);
        await using var others = Open(server);
        (IDistributedLock Held, IDistributedLock Requested)[] conflicts = [(locks.Mutex("a"), others.Mutex("a")), (locks.WriteLock("b"), others.ReadLock("b"))];
        foreach (var (held, requested) in conflicts)
        {
            var key = $"locks:{{{held.Name}}}";
            var holder = await held.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            var waiting = requested.AcquireAsync(LongDuration).AsTask();
            await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("ZCARD", $"{key}:queue")).Number == 1, "the waiter is queued");
            await server.RestartAsync();

            (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

            await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("EXISTS", "locks:token:held-off")).Number == 1, "the server is held off");
            (await server.CliAsync("EXISTS", key)).Number.ShouldBe(0);
            waiting.IsCompletedSuccessfully.ShouldBeFalse();
            await ExpireHoldOffAsync(server);

            // The waiter either failed during the hold-off or acquires the lock now. Both outcomes are valid.
            await waiting.ContinueWith(_ => { }, TaskScheduler.Default).WithTestTimeout();
            if (waiting.IsCompletedSuccessfully)
                await (await waiting).DisposeAsync();
            else
                waiting.Exception!.InnerException.ShouldBeOfType<LockUnavailableException>();

            // Ensure that the server is admitted again before the next round.
            await (await others.Mutex("c").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();
        }
    }

    [Fact]
    public async Task TTL_greater_than_RestartHoldOff_is_rejected_wherever_it_is_specified()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = await OpenInitializedAsync(server);
        await using var withoutHoldOff = Providers.Open(server);
        var tooLong = new LeaseOptions { Ttl = TimeSpan.FromHours(1) };

        Func<IDistributedLock>[] factories =
        [
            () => locks.Mutex("a", tooLong),
            () => locks.ReadLock("a", tooLong),
            () => locks.WriteLock("a", tooLong),
            () => locks.Semaphore("a", 2, tooLong),
        ];
        foreach (var createLock in factories)
            Should.Throw<ArgumentException>(createLock).Message.ShouldContain("RestartHoldOff");
        await using var lease = await locks.Mutex("a").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Should.ThrowAsync<ArgumentException>(() => lease.DetachAsync(TimeSpan.FromHours(1)).WithTestTimeout())).Message.ShouldContain("RestartHoldOff");
        lease.ThrowIfLost();
        var unrestrictedLease = await withoutHoldOff.Mutex("b").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await unrestrictedLease.DetachAsync(TimeSpan.FromHours(1)).WithTestTimeout();
        Should.Throw<ArgumentException>(() => locks.Attach(handle)).Message.ShouldContain("RestartHoldOff");
        (await withoutHoldOff.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private static IDistributedLock[] CreateEveryKind(RedisLockProvider locks) =>
        [locks.Mutex("a"), locks.ReadLock("b"), locks.WriteLock("c"), locks.Semaphore("d", 2), locks.AllOf("e", "f")];

    private static async Task ShouldBeHeldOffAsync(RedisLockProvider locks, string name = "order:42") =>
        (await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex(name).TryAcquireAsync().WithTestTimeout()))
            .Message.ShouldContain("grants nothing for another");

    private static Task UntilGrantingAsync(RedisLockProvider locks) => Eventually.BecomesTrueAsync(
        async () =>
        {
            try
            {
                await (await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero)).DisposeAsync();
                return true;
            }
            catch (LockUnavailableException)
            {
                return false;
            }
        },
        "the server grants locks");

    /// <summary>Simulates the end of the hold-off by moving its stored expiration time into the past.</summary>
    private static async Task ExpireHoldOffAsync(RedisServer server)
    {
        // The marker has the form "run ID/expiration time in Unix milliseconds".
        var marker = await server.CliAsync("GET", "locks:token:held-off");
        var fields = marker.Text!.Split('/');
        var runId = fields[0];
        var expiresAt = long.Parse(fields[1], CultureInfo.InvariantCulture);
        expiresAt.ShouldBeGreaterThan(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        await server.CliAsync("SET", "locks:token:held-off", runId + "/0");
    }

    private static async Task<RedisLockProvider> OpenInitializedAsync(RedisServer server)
    {
        var locks = Open(server);
        await locks.InitializeAsync().WithTestTimeout();
        return locks;
    }

    /// <summary>Opens a provider whose default hold-off is too long to expire during a test.</summary>
    private static RedisLockProvider Open(RedisServer server, TimeSpan? holdOff = null) => Providers.Open(server, options =>
    {
        options.RestartHoldOff = holdOff ?? TimeSpan.FromMinutes(10);
        options.Ttl = holdOff ?? TimeSpan.FromSeconds(20);
    });
}
