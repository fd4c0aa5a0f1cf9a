using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Sessions;

/// <summary>
/// Verifies that every operation treats the lock of an expired session as free. The owning process hasn't detected the loss, because the session was
/// deleted and its TTL is long.
/// </summary>
[Tier.Redis]
public sealed class OrphanTests(RedisServerFixture redis) : IAsyncLifetime
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    private readonly string _prefix = Providers.NewPrefix();
    private RedisLockProvider _locks = null!;
    private RedisLockProvider _others = null!;
    private ILockSession _session = null!;
    private ILockLease _orphan = null!;

    private RedisServer Server => redis.Server;

    private string Key => $"{_prefix}:{{order:42}}";

    public async ValueTask InitializeAsync()
    {
        _locks = Providers.Open(Server, options => options.KeyPrefix = _prefix);
        _others = Providers.Open(Server, options => options.KeyPrefix = _prefix);
        _session = await _locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
        _orphan = await _session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    public async ValueTask DisposeAsync()
    {
        await _session.DisposeAsync();
        await _locks.DisposeAsync();
        await _others.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Orphaned_lock_is_acquired_with_a_greater_token_with_or_without_a_wait(bool waits)
    {
        await Server.DeleteSessionAsync(_prefix);

        await using var next = await _others.Mutex("order:42").AcquireAsync(waits ? LongDuration : TimeSpan.Zero).WithTestTimeout();

        await ShouldBeHeldByAsync(next);
    }

    [Fact]
    public async Task Another_session_can_acquire_an_orphaned_lock()
    {
        await Server.DeleteSessionAsync(_prefix);
        await using var session = await _others.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();

        await using var next = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await ShouldBeHeldByAsync(next);
    }

    [Fact]
    public async Task Waiters_for_an_orphaned_lock_are_served_in_order()
    {
        var first = _others.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await Server.UntilQueuedAsync(Key);
        var second = _locks.Mutex("order:42").AcquireAsync(LongDuration).AsTask();
        await Server.UntilQueuedAsync(Key, entries: 2);

        await Server.DeleteSessionAsync(_prefix);

        var next = await first.WithTestTimeout();
        second.IsCompleted.ShouldBeFalse();
        next.FencingToken.ShouldBeGreaterThan(_orphan.FencingToken);
        await next.DisposeAsync();
        await using var last = await second.WithTestTimeout();
        last.FencingToken.ShouldBeGreaterThan(next.FencingToken);
    }

    [Fact]
    public async Task AllOf_acquires_a_session_lock_only_after_it_is_orphaned()
    {
        (await _others.AllOf("order:42", "order:43").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await Server.DeleteSessionAsync(_prefix);

        await using var next = await _others.AllOf("order:42", "order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await ShouldBeHeldByAsync(next.Parts[0]);
    }

    [Theory]
    [InlineData("read")]
    [InlineData("write")]
    [InlineData("semaphore")]
    [InlineData("all of them")]
    public async Task Name_of_an_orphaned_lock_can_be_used_for_another_lock_kind(string kind)
    {
        await Server.DeleteSessionAsync(_prefix);

        var requested = kind switch
        {
            "read" => _others.ReadLock("order:42"),
            "write" => _others.WriteLock("order:42"),
            "semaphore" => _others.Semaphore("order:42", 3),
            _ => _others.AllOf(_others.ReadLock("order:42"), _others.Semaphore("order:43", 3)),
        };
        await using var next = await requested.AcquireAsync(LongDuration).WithTestTimeout();

        next.FencingToken.ShouldBeGreaterThan(_orphan.FencingToken);
        (await _orphan.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        next.ThrowIfLost();
        (await next.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Administration_treats_an_orphaned_lock_as_free()
    {
        (await _others.Administration.FindAsync("order:42").WithTestTimeout()).ShouldNotBeNull().Holders[0].ExpiresIn.ShouldNotBeNull()
            .ShouldBeLessThanOrEqualTo(LongDuration);
        await Server.DeleteSessionAsync(_prefix);

        (await _others.Administration.FindAsync("order:42").WithTestTimeout()).ShouldBeNull();
        (await _others.Administration.ListAsync().AsTask().WithTestTimeout()).Locks.ShouldBeEmpty();
        (await _others.Administration.ForceReleaseAsync("order:42").WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    [Tier.System]
    public async Task Acquiring_another_lock_in_a_deleted_session_reports_the_session_as_lost()
    {
        var lost = _session.Lost;
        await Server.DeleteSessionAsync(_prefix);

        foreach (var wait in new[] { TimeSpan.Zero, LongDuration })
            (await Should.ThrowAsync<LockLostException>(() => _session.Mutex("order:43").AcquireAsync(wait).WithTestTimeout()))
                .Message.ShouldContain("session is lost");

        await lost.WaitForCancellationAsync();
        await _orphan.Lost.WaitForCancellationAsync();
        Should.Throw<LockLostException>(_orphan.ThrowIfLost).Message.ShouldContain("its session is over");
        (await Server.CliAsync("EXISTS", $"{_prefix}:{{order:43}}", $"{_prefix}:{{order:43}}:queue")).Number.ShouldBe(0);
        (await _session.CloseAsync().WithTestTimeout()).ShouldBeFalse();
        (await Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token"]);
    }

    [Fact]
    public async Task Waiter_of_a_deleted_session_fails_and_leaves_the_queue()
    {
        await using var holder = await _others.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = _session.Mutex("order:43").AcquireAsync(LongDuration).AsTask();
        await Server.UntilQueuedAsync($"{_prefix}:{{order:43}}");

        await Server.DeleteSessionAsync(_prefix);

        await Should.ThrowAsync<LockLostException>(() => waiting.WithTestTimeout());
        await Server.UntilQueuedAsync($"{_prefix}:{{order:43}}", entries: 0);
        holder.ThrowIfLost();
    }

    [Fact]
    public async Task Release_skips_the_queue_entry_of_a_deleted_session()
    {
        var holder = await _others.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var key = $"{_prefix}:{{order:43}}";

        // Simulate an abandoned queue entry whose process is gone and never subscribed.
        var sessionId = (await Server.GetSessionKeyAsync(_prefix)).Split(':')[^1];
        await Server.CliAsync("ZADD", $"{key}:queue", "1", $"v1/other/1/zzz/7@{sessionId}");
        var next = _locks.Mutex("order:43").AcquireAsync(LongDuration).AsTask();
        await Server.UntilQueuedAsync(key, entries: 2);
        await Server.DeleteSessionAsync(_prefix);
        await holder.DisposeAsync();

        var valueAfterHandoff = await Server.CliAsync("GET", key);
        await using var lease = await next.WithTestTimeout();
        valueAfterHandoff.Text.ShouldBe(lease.LeaseId);
    }

    private async Task ShouldBeHeldByAsync(ILockLease next)
    {
        next.FencingToken.ShouldBeGreaterThan(_orphan.FencingToken);
        (await _orphan.ReleaseAsync().WithTestTimeout()).ShouldBeFalse();
        next.ThrowIfLost();
        (await Server.CliAsync("GET", Key)).Text!.TrimEnd('+').ShouldBe(next.LeaseId);
    }
}
