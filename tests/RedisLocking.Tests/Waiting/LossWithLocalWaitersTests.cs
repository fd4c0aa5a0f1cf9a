using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>
/// Verifies that when a lease is lost while other callers in the process wait, its holder is notified and the next waiter requests the lock.
/// </summary>
[Tier.System]
public sealed class LossWithLocalWaitersTests(RedisServerFixture redis)
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private readonly string _prefix = Providers.NewPrefix();

    private RedisServer Server => redis.Server;

    private string Key => $"{_prefix}:{{order:42}}";

    [Fact]
    public async Task Next_local_waiter_reacquires_a_deleted_lock_after_its_holder_is_notified()
    {
        await using var here = await OpenAsync();
        await using var holder = await here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = here.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Server.CliAsync("DEL", Key);

        await using var lease = await waiting.WithTestTimeout();

        holder.Lost.IsCancellationRequested.ShouldBeTrue();
        lease.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
        (await Server.CliAsync("GET", Key)).Text.ShouldBe(lease.LeaseId);
        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        lease.ThrowIfLost();
        (await Server.CliAsync("GET", Key)).Text.ShouldBe(lease.LeaseId);
    }

    [Fact]
    public async Task Next_local_waiter_queues_for_a_lost_lock_that_another_process_acquired()
    {
        await using var here = await OpenAsync();
        await using var elsewhere = await OpenAsync();
        await using var holder = await here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = here.Locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await Server.CliAsync("DEL", Key);
        var otherHolder = await elsewhere.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await holder.UntilLostAsync(TimeSpan.FromSeconds(30));
        await Server.UntilQueuedAsync(Key);
        waiting.IsCompleted.ShouldBeFalse();
        await otherHolder.DisposeAsync();

        await using var lease = await waiting.WithTestTimeout();
        lease.FencingToken.ShouldBeGreaterThan(otherHolder.FencingToken);
    }

    [Fact]
    public async Task Hung_holder_loses_the_lock_to_the_next_local_waiter_when_MaxHold_elapses()
    {
        var options = new LeaseOptions { MaxHold = TimeSpan.FromSeconds(2) };
        await using var here = await OpenAsync();
        await using var hung = await here.Locks.Mutex("order:42", options).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await using var lease = await here.Locks.Mutex("order:42", options).AcquireAsync(LongWait).WithTestTimeout();

        Should.Throw<LockLostException>(hung.ThrowIfLost).Message.ShouldContain("maximum allowed time");
        lease.FencingToken.ShouldBeGreaterThan(hung.FencingToken);
    }

    private Task<Peer> OpenAsync() => Peer.OpenAsync(Server, _prefix, options => options.Ttl = TimeSpan.FromSeconds(3));
}
