using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Sessions;

public abstract partial class SessionContract<TFixture>
{
    [Fact]
    public async Task Session_TTL_out_of_range_is_rejected()
    {
        TimeSpan[] invalidTtls =
            [TimeSpan.Zero, LeaseOptions.MinTtl - TimeSpan.FromTicks(1), LeaseOptions.MaxTtl + TimeSpan.FromTicks(1), Timeout.InfiniteTimeSpan];

        foreach (var ttl in invalidTtls)
            (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Locks.OpenSessionAsync(ttl))).ParamName.ShouldBe("ttl");
    }

    [Fact]
    public async Task OpenSessionAsync_throws_for_a_canceled_token() =>
        await Should.ThrowAsync<OperationCanceledException>(async () => await Locks.OpenSessionAsync(LongTtl, new CancellationToken(canceled: true)));

    [Fact]
    public async Task Session_mutex_rejects_a_null_name()
    {
        await using var session = await OpenAsync();
        Should.Throw<ArgumentNullException>(() => session.Mutex(null!));
    }

    [Fact]
    public async Task Session_lease_cannot_be_detached_and_remains_valid()
    {
        await using var session = await OpenAsync();
        var lease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await Should.ThrowAsync<NotSupportedException>(async () => await lease.DetachAsync())).Message.ShouldContain("session");

        lease.ThrowIfLost();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Session_lock_cannot_be_acquired_as_a_detached_lease()
    {
        await using var session = await OpenAsync();
        var mutex = session.Mutex("order:42");

        var exception = await Should.ThrowAsync<NotSupportedException>(async () => await mutex.TryAcquireDetachedAsync(TimeSpan.Zero));

        exception.Message.ShouldContain("session");
        await using var lease = await mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task AllOf_of_a_provider_rejects_session_locks()
    {
        await using var session = await OpenAsync();

        Should.Throw<ArgumentException>(() => Locks.AllOf(Locks.Mutex("a"), session.Mutex("b")))
            .Message.ShouldContain("Lock 'b' belongs to another provider or session");
        Should.Throw<ArgumentException>(() => Locks.AllOf(session.Mutex("a"))).Message.ShouldContain("Lock 'a'");
    }

    [Fact]
    public async Task Name_held_by_a_session_cannot_be_acquired_as_another_kind()
    {
        await using var session = await OpenAsync();
        await using var lease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await Should.ThrowAsync<LockUnavailableException>(async () => await OtherLocks.ReadLock("order:42").TryAcquireAsync().WithTestTimeout());
        await Should.ThrowAsync<LockUnavailableException>(async () => await OtherLocks.Semaphore("order:42", 3).TryAcquireAsync().WithTestTimeout());
    }
}
