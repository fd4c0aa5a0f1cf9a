using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests operations that race with passing a lock within the process.</summary>
[Tier.System]
public sealed class PermitPassRaceTests(RedisServerFixture redis) : TwoPeersTestBase(redis)
{
    [Theory]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task Entry_that_is_waiting_for_tokens_is_released_when_its_waiter_is_canceled(string kind)
    {
        using var cancellation = new CancellationTokenSource();
        var holder = await WaitAsync(Here, kind);
        var leaving = CreateLock(Here, kind).AcquireAsync(LongWait, cancellation.Token).AsTask();
        await Here.UntilJoinedAsync(kind: kind);
        Here.Network.HoldReplies();
        (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithTestTimeout());
        await AwaitAndReleaseAsync(WaitAsync(Elsewhere, kind));
    }

    [Theory]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task Entry_that_Redis_has_lost_is_not_passed(string kind)
    {
        var holder = await WaitAsync(Here, kind);
        var waiting = WaitAsync(Here, kind);
        await Here.UntilJoinedAsync(kind: kind);

        // Simulate a server that has lost the lock and its queue, after which another process acquires the lock.
        await Server.CliAsync("DEL", Key, Key + ":queue");
        var otherHolder = await WaitAsync(Elsewhere, kind);

        await holder.DisposeAsync();

        await Here.UntilJoinedAsync(times: 2, kind);
        waiting.IsCompleted.ShouldBeFalse();
        var otherHolderToken = await AwaitAndReleaseAsync(Task.FromResult(otherHolder));
        var waiterToken = await AwaitAndReleaseAsync(waiting);
        otherHolderToken.ShouldBeLessThan(waiterToken);
    }

    [Theory]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task Forced_release_revokes_a_passed_lease_and_serves_the_next_waiter(string kind)
    {
        var holder = await WaitAsync(Here, kind);
        var passing = WaitAsync(Here, kind);
        var waiting = WaitAsync(Here, kind);
        await Here.UntilJoinedAsync(kind: kind);
        await holder.DisposeAsync();
        await using var passed = await passing;

        var forced = await Elsewhere.Locks.Administration.ForceReleaseAsync("smtp").WithTestTimeout();

        await passed.UntilLostAsync(TimeSpan.FromSeconds(30));
        passed.FencingToken.ShouldBeLessThan(forced!.FencingToken);
        (await AwaitAndReleaseAsync(waiting)).ShouldBeGreaterThan(forced.FencingToken);
    }

    [Theory]
    [InlineData("downgrade")]
    [InlineData("detach")]
    public async Task A_writer_that_is_released_while_Redis_replaces_it_is_not_passed_on(string change)
    {
        // After the first pass, tokens are reserved, so a second pass wouldn't need a reply from Redis.
        var first = await WaitAsync(Here, "write");
        var passing = WaitAsync(Here, "write");
        var waiting = WaitAsync(Here, "write");
        await first.DisposeAsync();
        var writer = await passing;
        await Here.UntilJoinedAsync(kind: "write");
        Here.Network.HoldReplies();
        Task changing = change == "detach" ? writer.DetachAsync().AsTask() : writer.DowngradeAsync().AsTask();

        var releasing = writer.ReleaseAsync().AsTask();

        releasing.IsCompleted.ShouldBeFalse();
        Here.Network.PassReplies();
        await Should.ThrowAsync<LockLostException>(() => changing.WithTestTimeout());
        await using var next = await waiting;
        (await Server.GetHoldersAsync(Key)).ShouldBe([next.LeaseId]);
    }

    [Fact]
    public async Task A_pass_keeps_no_second_permit_for_its_waiter()
    {
        var holders = await Task.WhenAll(WaitAsync(Here, "semaphore", permits: 2), WaitAsync(Here, "semaphore", permits: 2));
        var waiting = WaitAsync(Here, "semaphore", permits: 2);
        await Here.UntilJoinedAsync(kind: "semaphore");

        await Task.WhenAll(holders.Select(holder => holder.DisposeAsync().AsTask())).WithTestTimeout();

        await using var second = await CreateLock(Here, "semaphore", permits: 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await AwaitAndReleaseAsync(waiting);
    }

    [Fact]
    public async Task Closing_the_provider_releases_an_entry_that_is_waiting_for_tokens()
    {
        var holder = await WaitAsync(Here, "semaphore");
        var waiters = Enumerable.Range(0, 4).Select(_ => WaitAsync(Here, "semaphore")).ToArray();
        await Here.UntilJoinedAsync(kind: "semaphore");
        Here.Network.HoldReplies();
        await holder.DisposeAsync();

        var closing = Here.Locks.DisposeAsync().AsTask();

        foreach (var waiter in waiters)
            await Should.ThrowAsync<LockUnavailableException>(waiter);
        Here.Network.PassReplies();
        await closing.WithTestTimeout();
        (await Server.GetKeysAsync(Prefix)).ShouldBe([$"{Prefix}:token"]);
    }

    [Fact]
    public async Task Workers_that_pass_permits_and_time_out_at_random_never_exceed_the_limit_and_get_increasing_tokens()
    {
        const int permits = 3;
        await using var third = await Peer.OpenAsync(Server, Prefix);
        var holders = 0;
        var recentToken = 0L;

        await Task.WhenAll(Enumerable.Range(0, 24).Select(worker => Task.Run(() => WorkAsync(worker)))).WithTestTimeout();

        await UntilFreeAsync();

        async Task WorkAsync(int worker)
        {
            var random = new Random(worker);
            for (var round = 0; round < 100; round++)
            {
                var peer = worker % 2 == 0 ? Elsewhere : third;
                var options = random.Next(20) == 0 ? new LeaseOptions { Owner = "ann" } : null;
                var semaphore = CreateLock(peer, "semaphore", permits, options);
                var tokenBeforeRequest = Volatile.Read(ref recentToken);
                var wait = random.Next(4) == 0 ? TimeSpan.FromMilliseconds(random.Next(3)) : LongWait;
                await using var lease = await semaphore.TryAcquireAsync(wait);
                if (lease is null)
                    continue;
                Interlocked.Increment(ref holders).ShouldBeLessThanOrEqualTo(permits);
                lease.FencingToken.Value.ShouldBeGreaterThan(tokenBeforeRequest);
                Volatile.Write(ref recentToken, lease.FencingToken.Value);
                await Task.Yield();
                Interlocked.Decrement(ref holders);
            }
        }
    }
}
