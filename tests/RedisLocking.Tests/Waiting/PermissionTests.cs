using System.Globalization;
using System.Text.RegularExpressions;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Waiting;

/// <summary>Verifies that the ACL rules in docs/operations/redis.md are both necessary and sufficient.</summary>
[Tier.Redis, NotOnGarnet]
public sealed class PermissionTests : IAsyncLifetime
{
    private const string Key = "locks:{order:42}";

    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    private RestrictedRedis _redis = null!;

    private RedisServer Server => _redis.Server;

    private RespConnection Administrator => _redis.Administrator;

    public async ValueTask InitializeAsync() => _redis = await RestrictedRedis.StartAsync();

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    [Fact]
    [Tier.System]
    public async Task Documented_ACL_rules_are_necessary_and_sufficient()
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.SetUserRules);
        await using (var a = Open())
        await using (var b = Open())
        {
            await ExerciseMutexAsync(a, b);
            await ExerciseOtherKindsAsync(a, b);
            await ExerciseHandlesAsync(a, b);
        }

        await ExerciseApplicationClientAsync();

        await ShouldHaveNoDeniedCommandsAsync();

        // A rule such as "+get" is necessary if the statistics have a line for its command ("cmdstat_get:") or for a subcommand ("cmdstat_get|").
        var statistics = (await Administrator.SendAsync("INFO", "commandstats")).Text!;
        var unused = DocumentedPermissions.SetUserRules
            .Where(rule => rule.StartsWith('+') && !rule.StartsWith("+@", StringComparison.Ordinal))
            .Where(rule => !Regex.IsMatch(statistics, $"^cmdstat_{rule[1..]}[:|]", RegexOptions.Multiline));
        unused.ShouldBeEmpty();
    }

    [Fact]
    public async Task Waiters_without_channel_permission_find_their_handoffs_by_polling()
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.SetUserRules.Where(rule => !rule.StartsWith('&')));
        await using var a = Open();
        await using var b = Open();
        var holder = await a.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = b.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await UntilQueuedAsync(1, waiting);

        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var lease = await waiting.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
    }

    [Fact]
    [Tier.System]
    public async Task Waiter_without_channel_permission_does_not_resubscribe_after_every_poll()
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.SetUserRules.Where(rule => !rule.StartsWith('&')));
        await using var a = Open();
        await using var b = Open();
        await using var holder = await a.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var waiting = b.Mutex("order:42").AcquireAsync(LongDuration, cancellation.Token).AsTask();
        await UntilQueuedAsync(1, waiting);
        await Administrator.SendAsync("CONFIG", "RESETSTAT");

        await Eventually.BecomesTrueAsync(async () => await GetCommandStatisticAsync("evalsha", "calls") >= 12, "the waiter has polled 12 times");

        (await GetCommandStatisticAsync("subscribe", "rejected_calls")).ShouldBeInRange(1, 6);
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
    }

    [Fact]
    public async Task ReplicaAcks_needs_only_the_additional_WAIT_permission()
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.SetUserRules.Append("+wait"));
        await using var locks = Providers.Open(Server, options => options.ReplicaAcks = 1);

        // The server has no replica. Each call fails only because no replica acknowledges it, which shows that WAIT has run.
        foreach (var distributedLock in (IDistributedLock[])[locks.Mutex("order:42"), locks.ReadLock("catalog"), locks.Semaphore("smtp", 2)])
        {
            var failure = await Should.ThrowAsync<LockUnavailableException>(() => distributedLock.TryAcquireAsync().WithTestTimeout());
            failure.Message.ShouldContain("0 of 1 replicas");
        }

        await ShouldHaveNoDeniedCommandsAsync();
    }

    [Theory]
    [InlineData("get")]
    [InlineData("set")]
    [InlineData("time")]
    [InlineData("evalsha")]
    [InlineData("zadd")]
    [InlineData("zrange")]
    [InlineData("pexpire")]
    public async Task Free_lock_is_acquired_or_a_missing_permission_is_reported(string missing)
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.SetUserRules.Where(rule => rule != $"+{missing}"));
        await using var locks = Open();

        IDistributedLock[] everyKind =
            [locks.Mutex("order:42"), locks.ReadLock("catalog"), locks.WriteLock("prices"), locks.Semaphore("smtp", 2), locks.AllOf("a", "b")];
        foreach (var distributedLock in everyKind)
        {
            try
            {
                await using var lease = await distributedLock.TryAcquireAsync().WithTestTimeout();
                lease.ShouldNotBeNull();
            }
            catch (LockUnavailableException exception)
            {
                exception.Message.ShouldContain("lacks a permission");
            }
        }
    }

    /// <summary>Reads one statistic from a line such as <c>cmdstat_subscribe:calls=2,usec=9,rejected_calls=1</c>, or returns 0 if it's missing.</summary>
    private async Task<int> GetCommandStatisticAsync(string command, string statistic)
    {
        var statistics = (await Administrator.SendAsync("INFO", "commandstats")).Text!;
        var match = Regex.Match(statistics, $"^cmdstat_{command}:.*?\\b{statistic}=([0-9]+)", RegexOptions.Multiline);
        return match.Success ? int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    /// <summary>Exercises immediate acquisition, handoff, local pass, renewal, cancellation, loss, and resubscription.</summary>
    private async Task ExerciseMutexAsync(RedisLockProvider a, RedisLockProvider b)
    {
        var holder = await a.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await b.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await b.Mutex("another").RunAsync((_, _) => Task.CompletedTask).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var leaving = b.Mutex("order:42").AcquireAsync(LongDuration, cancellation.Token).AsTask();
        await UntilQueuedAsync(1, leaving);
        await InterruptSubscriptionsAsync();
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithTestTimeout());
        await UntilQueuedAsync(0, Task.CompletedTask);

        var remote = b.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        var local = b.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await UntilQueuedAsync(1, remote);
        await holder.ReleaseAsync().WithTestTimeout();
        await (await remote.WithTestTimeout()).ReleaseAsync().WithTestTimeout();
        var lease = await local.WithTestTimeout();

        for (var renewal = 0; renewal < 2; renewal++)
            await UntilRenewedAsync();

        await Administrator.SendAsync("UNLINK", Key);
        await lease.UntilLostAsync(TimeSpan.FromSeconds(30));
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
    }

    /// <summary>Exercises readers of which one expires, a writer that waits for them, an election, and a semaphore that is requested as a mutex.</summary>
    private async Task ExerciseOtherKindsAsync(RedisLockProvider a, RedisLockProvider b)
    {
        var reader = await a.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var dead = await b.ReadLock("catalog", new LeaseOptions { MaxHold = TimeSpan.FromSeconds(1) }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await dead.UntilLostAsync(TimeSpan.FromSeconds(30));
        var writer = b.WriteLock("catalog").AcquireAsync(LongDuration).AsTask();
        await Eventually.BecomesTrueAsync(async () => await GetCommandStatisticAsync("zremrangebyscore", "calls") > 0, "the dead reader was removed");
        await reader.ReleaseAsync().WithTestTimeout();
        await (await writer.WithTestTimeout()).ReleaseAsync().WithTestTimeout();

        await using (await a.Election("billing").CampaignAsync("a").WithTestTimeout())
            (await b.Election("billing").GetLeaderAsync().WithTestTimeout()).ShouldNotBeNull().Value.ShouldBe("a");

        await using var permit = await a.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Should.ThrowAsync<LockUnavailableException>(() => b.Mutex("smtp").TryAcquireAsync().WithTestTimeout()))
            .Message.ShouldContain("is held as a semaphore");
        await using var both = await b.AllOf(b.Semaphore("smtp", 2), b.Mutex("order:42")).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    private static async Task ExerciseHandlesAsync(RedisLockProvider a, RedisLockProvider b)
    {
        foreach (var distributedLock in (IDistributedLock[])[a.Mutex("document:42"), a.ReadLock("catalog"), a.Semaphore("press", 2)])
        {
            var lease = await distributedLock.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            var handle = await lease.DetachAsync(LongDuration).WithTestTimeout();
            var detached = b.Attach(handle);
            (await detached.RenewAsync().WithTestTimeout()).ShouldBeTrue();
            (await detached.CheckAsync().WithTestTimeout()).ShouldNotBeNull();
            (await b.Administration.ListAllAsync().ToArrayAsync()).ShouldContain(held => held.Name == distributedLock.Name);
            (await b.Administration.ForceReleaseAsync(distributedLock.Name).WithTestTimeout()).ShouldNotBeNull();
        }
    }

    /// <summary>Uses a client that outlives the provider, so that the provider must unsubscribe.</summary>
    private async Task ExerciseApplicationClientAsync()
    {
        using var client = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        await using var locks = new RedisLockProvider(client, new RedisLockOptions { OperationDeadline = TestTimeouts.ServerCall });
        await (await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).ReleaseAsync().WithTestTimeout();
        await Eventually.BecomesTrueAsync(
            async () => (await Administrator.SendAsync("PUBSUB", "CHANNELS", "locks:wake:*")).Items.Count > 1, "the provider is subscribed");
    }

    /// <summary>Revokes the channel permission, which drops the subscriptions, and then restores it so that the next poll resubscribes.</summary>
    private async Task InterruptSubscriptionsAsync()
    {
        await ShouldHaveNoDeniedCommandsAsync();
        await Administrator.SendAsync("ACL", "SETUSER", "default", "resetchannels");
        await Eventually.BecomesTrueAsync(
            async () => (await Administrator.SendAsync("ACL", "LOG")).ToString().Contains("locks:wake:", StringComparison.Ordinal),
            "a subscription was rejected");

        // Both clients resubscribe to their two channels when they reconnect. The waiter also resubscribes whenever a poll reports no subscriber.
        await Eventually.BecomesTrueAsync(async () => await GetCommandStatisticAsync("subscribe", "rejected_calls") > 4, "a poll reported no subscriber");
        await Administrator.SendAsync("ACL", "SETUSER", "default", "&locks:wake:*");
        await Eventually.BecomesTrueAsync(
            async () => (await Administrator.SendAsync("PUBSUB", "CHANNELS", "locks:wake:*")).Items.Count > 0, "a subscription was restored");
        await Administrator.SendAsync("ACL", "LOG", "RESET");
    }

    private Task UntilRenewedAsync()
    {
        var ttl = long.MaxValue;
        return Eventually.BecomesTrueAsync(
            async () =>
            {
                var before = ttl;
                ttl = (await Administrator.SendAsync("PTTL", Key)).Number;
                return ttl > before;
            },
            "the lease was renewed");
    }

    private async Task ShouldHaveNoDeniedCommandsAsync() => (await _redis.GetDenialsAsync("locks:")).ShouldBeEmpty();

    /// <summary>Waits until the queue has the specified length. If <paramref name="waiting"/> fails first, its exception is rethrown.</summary>
    private Task UntilQueuedAsync(int count, Task waiting) => Eventually.BecomesTrueAsync(
        async () =>
        {
            if (waiting.IsFaulted)
                await waiting;
            return (await Administrator.SendAsync("ZCARD", $"{Key}:queue")).Number == count;
        },
        $"{count} processes wait");

    private RedisLockProvider Open() =>
        Providers.Open(Server, options =>
        {
            options.Ttl = TimeSpan.FromSeconds(5);
            options.OperationDeadline = TestTimeouts.ServerCall;
        });
}
