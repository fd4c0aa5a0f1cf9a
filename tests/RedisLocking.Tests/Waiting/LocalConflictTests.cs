using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Waiting;

/// <summary>
/// Verifies that each process has one coordinator per lock, so a duplicate request in the same process gets a conflict without a Redis command.
/// </summary>
[Tier.Redis]
public sealed class LocalConflictTests : DedicatedRedisTestBase
{
    private const string Key = "locks:{order:42}";

    // With a frozen clock, no poll or renewal becomes due, so every command is caused by the call under test.
    private readonly ManualTime _time = new();
    private Peer _here = null!;
    private Peer _elsewhere = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _here = DisposeAfterTest(await Peer.OpenAsync(Server, time: _time));
        _elsewhere = DisposeAfterTest(await Peer.OpenAsync(Server));
    }

    [Fact]
    public async Task Lock_that_is_held_in_this_process_causes_a_conflict_without_a_command()
    {
        await using var holder = await _here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var before = _here.Network.ScriptCalls;

        for (var duplicate = 0; duplicate < 1_000; duplicate++)
            (await _here.Locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        _here.Network.ScriptCalls.ShouldBe(before);
    }

    [Fact]
    public async Task Lock_that_is_awaited_in_this_process_causes_a_conflict_without_a_command()
    {
        await using var holder = await _elsewhere.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var waiting = _here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.FromMinutes(5), cancellation.Token).AsTask();
        await _here.UntilJoinedAsync();
        var before = _here.Network.ScriptCalls;

        for (var duplicate = 0; duplicate < 1_000; duplicate++)
            (await _here.Locks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        _here.Network.ScriptCalls.ShouldBe(before);
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
    }

    [Fact]
    public async Task Local_conflict_sets_RetryAfter_from_the_TTL_of_the_holder()
    {
        await using var holder = await _here.Locks.Mutex("order:42", new LeaseOptions { Ttl = TimeSpan.FromSeconds(5) })
            .AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var conflict = await Should.ThrowAsync<LockConflictException>(() => _here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout());

        conflict.RetryAfter.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromTicks(1), TimeSpan.FromSeconds(5));
    }

    [Fact]
    public async Task Duplicates_during_the_first_attempt_send_one_command_and_one_of_them_succeeds()
    {
        var (duplicates, requests) = await AcquireConcurrentlyAsync(50);

        requests.ShouldBe(1);
        var leases = (await Task.WhenAll(duplicates).WithTestTimeout()).OfType<ILockLease>().ToArray();
        leases.Length.ShouldBe(1);
        (await leases[0].ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Duplicates_during_the_first_attempt_share_its_conflict()
    {
        await using var holder = await _elsewhere.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var (duplicates, requests) = await AcquireConcurrentlyAsync(50);

        requests.ShouldBe(1);
        (await Task.WhenAll(duplicates).WithTestTimeout()).ShouldAllBe(lease => lease == null);
    }

    [Fact]
    public async Task Duplicates_during_the_first_attempt_share_its_failure()
    {
        // A key of the wrong type makes the acquire script fail.
        await Server.CliAsync("RPUSH", Key, "foreign list");

        var (duplicates, requests) = await AcquireConcurrentlyAsync(50);

        requests.ShouldBe(1);
        foreach (var duplicate in duplicates)
            (await Should.ThrowAsync<LockUnavailableException>(() => duplicate.WithTestTimeout()))
                .Message.ShouldContain("holds what this version did not write");
    }

    [Fact]
    [Tier.System]
    public async Task Waiter_behind_a_failed_attempt_joins_the_queue()
    {
        var holder = await _elsewhere.Locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        _here.Network.HoldReplies();
        var rejected = _here.Locks.Mutex("order:42").TryAcquireAsync().AsTask();
        var waiting = _here.Locks.Mutex("order:42").AcquireAsync(TimeSpan.FromMinutes(5)).AsTask();
        _here.Network.PassReplies();

        (await rejected.WithTestTimeout()).ShouldBeNull();
        await Server.UntilQueuedAsync(Key);
        await holder.DisposeAsync();
        await using var lease = await waiting.WithTestTimeout();
    }

    /// <summary>Starts multiple acquires of one lock before the first reply arrives. Returns their tasks and the number of commands that they sent.</summary>
    private async Task<(Task<ILockLease?>[] Duplicates, long Requests)> AcquireConcurrentlyAsync(int count)
    {
        var before = _here.Network.ScriptCalls;
        _here.Network.HoldReplies();
        var duplicates = Enumerable.Range(0, count).Select(_ => _here.Locks.Mutex("order:42").TryAcquireAsync().AsTask()).ToArray();
        await Eventually.BecomesTrueAsync(() => _here.Network.ScriptCalls > before, "the first attempt was sent");
        duplicates.ShouldAllBe(duplicate => !duplicate.IsCompleted);
        _here.Network.PassReplies();

        // Wait for all acquires without throwing, because the caller asserts their outcomes.
        await Task.WhenAll(duplicates).ContinueWith(_ => { }, TaskScheduler.Default).WithTestTimeout();
        return (duplicates, _here.Network.ScriptCalls - before);
    }
}
