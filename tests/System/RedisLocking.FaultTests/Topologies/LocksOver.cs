using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>Tests basic locking behavior on a healthy Redis topology.</summary>
public abstract class LocksOver<TTopology>(TTopology topology) : IAsyncLifetime, IClassFixture<TTopology>
    where TTopology : Topology
{
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(50);

    // Each test uses a unique name, which maps to a random node in a cluster.
    private readonly string _name = $"n{Guid.NewGuid():N}";

    protected TTopology Topology => topology;

    protected RedisLockProvider Locks { get; } = topology.Open();

    protected RedisLockProvider OtherLocks { get; } = topology.Open();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await Locks.DisposeAsync();
        await OtherLocks.DisposeAsync();
    }

    [Fact]
    public async Task Lock_is_exclusive_while_held_and_available_after_release()
    {
        var lease = await Locks.Mutex(_name).AcquireAsync(LongWait);
        (await TryAcquireAsync(OtherLocks.Mutex(_name))).ShouldBeNull();
        (await lease.ReleaseAsync()).ShouldBeTrue();

        await using var next = await TryAcquireAsync(OtherLocks.Mutex(_name));
        next!.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Two_providers_alternate_on_a_lock_with_increasing_tokens()
    {
        const int AcquisitionsPerProvider = 20;
        var tokens = new List<FencingToken>();
        var gate = new Lock();

        await Task.WhenAll(AcquireRepeatedlyAsync(Locks), AcquireRepeatedlyAsync(OtherLocks)).WithTestTimeout();

        tokens.Count.ShouldBe(2 * AcquisitionsPerProvider);
        tokens.ShouldBe(tokens.Order());
        tokens.ShouldBeUnique();

        Task AcquireRepeatedlyAsync(RedisLockProvider locks) => Task.Run(async () =>
        {
            for (var iteration = 0; iteration < AcquisitionsPerProvider; iteration++)
            {
                await using var lease = await locks.Mutex(_name).AcquireAsync(LongWait);
                lock (gate)
                    tokens.Add(lease.FencingToken);
            }
        });
    }

    [Fact]
    public async Task Waiter_acquires_the_lock_when_the_holder_releases_it()
    {
        var lease = await Locks.Mutex(_name).AcquireAsync(LongWait);
        var waiting = AcquireAsync(OtherLocks.Mutex(_name));
        await Eventually.BecomesTrueAsync(async () => (await Locks.Administration.FindAsync(_name))?.Waiters == 1, "the other process waits");

        await lease.ReleaseAsync();

        await using var next = await waiting.WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Lease_is_renewed_beyond_its_TTL()
    {
        // Long enough to tolerate a renewal that an overloaded machine delays for seconds.
        var ttl = TimeSpan.FromSeconds(5);
        await using var lease = await Locks.Mutex(_name, new LeaseOptions { Ttl = ttl }).AcquireAsync(LongWait);

        await Task.Delay(ttl * 1.5);

        lease.ThrowIfLost();
        (await TryAcquireAsync(OtherLocks.Mutex(_name))).ShouldBeNull();
    }

    [Fact]
    public async Task Readers_share_the_lock_and_a_writer_is_exclusive()
    {
        var first = await Locks.ReadLock(_name).AcquireAsync(LongWait);
        var second = await TryAcquireAsync(OtherLocks.ReadLock(_name));
        var writing = AcquireAsync(OtherLocks.WriteLock(_name));
        await Eventually.BecomesTrueAsync(async () => (await Locks.Administration.FindAsync(_name))?.Waiters == 1, "the writer waits");
        await first.ReleaseAsync();
        await second!.ReleaseAsync();

        await using var writer = await writing.WithTestTimeout();
        (await TryAcquireAsync(Locks.ReadLock(_name))).ShouldBeNull();
    }

    [Fact]
    public async Task Semaphore_admits_no_more_holders_than_permits()
    {
        await using var first = await Locks.Semaphore(_name, 2).AcquireAsync(LongWait);
        await using var second = await TryAcquireAsync(OtherLocks.Semaphore(_name, 2));

        second.ShouldNotBeNull();
        (await TryAcquireAsync(OtherLocks.Semaphore(_name, 2))).ShouldBeNull();
    }

    [Fact]
    public async Task Multiple_locks_are_acquired_together_or_not_at_all()
    {
        string[] names = [.. Enumerable.Range(0, 8).Select(number => $"{_name}-{number}")];
        var held = await Locks.Mutex(names[^1]).AcquireAsync(LongWait);
        (await TryAcquireAsync(OtherLocks.AllOf([.. names.Select(name => OtherLocks.Mutex(name))]))).ShouldBeNull();
        (await Locks.Administration.FindAsync(names[0])).ShouldBeNull();

        var waiting = AcquireAsync(OtherLocks.AllOf([.. names.Select(name => OtherLocks.Mutex(name))]));
        await Eventually.BecomesTrueAsync(
            async () => (await Locks.Administration.FindAsync(names[^1]))?.Waiters == 1,
            "the other process waits for the last one");
        await held.ReleaseAsync();

        await using var multiLease = await waiting.WithTestTimeout();
        multiLease.Parts.Count.ShouldBe(names.Length);
        (await TryAcquireAsync(Locks.Mutex(names[0]))).ShouldBeNull();
    }

    [Fact]
    public async Task Detached_lease_can_be_renewed_and_released_by_another_provider()
    {
        var lease = await Locks.Mutex(_name).AcquireAsync(LongWait);
        var handle = await lease.DetachAsync();

        var attached = OtherLocks.Attach(handle);
        (await attached.RenewAsync()).ShouldBeTrue();
        (await TryAcquireAsync(OtherLocks.Mutex(_name))).ShouldBeNull();
        (await attached.ReleaseAsync()).ShouldBeTrue();

        await using var next = await TryAcquireAsync(Locks.Mutex(_name));
        next!.FencingToken.ShouldBeGreaterThan(attached.FencingToken);
    }

    [Fact]
    public async Task Held_locks_are_listed_and_can_be_force_released()
    {
        string[] names = [.. Enumerable.Range(0, 30).Select(number => $"{_name}-{number:00}")];
        var leases = await Task.WhenAll(names.Select(name => AcquireAsync(Locks.Mutex(name))));

        var listed = new List<string>();
        await foreach (var info in OtherLocks.Administration.ListAllAsync(_name))
            listed.Add(info.Name.ToString());
        listed.Order(StringComparer.Ordinal).ShouldBe(names);

        (await OtherLocks.Administration.ForceReleaseAsync(names[0])).ShouldNotBeNull();
        await leases[0].Lost.WaitForCancellationAsync();
        foreach (var lease in leases)
            await lease.DisposeAsync();
    }

    protected static Task<ILockLease?> TryAcquireAsync(IDistributedLock distributedLock) =>
        SeparateAsyncFlow.RunAsync(() => distributedLock.TryAcquireAsync(TimeSpan.Zero).AsTask());

    protected static Task<ILockLease> AcquireAsync(IDistributedLock distributedLock) =>
        SeparateAsyncFlow.RunAsync(() => distributedLock.AcquireAsync(LongWait).AsTask());
}
