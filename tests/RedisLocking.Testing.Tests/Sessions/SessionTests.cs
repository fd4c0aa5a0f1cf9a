namespace RedisLocking.Testing.Tests.Sessions;

/// <summary>Verifies that the faults that TestLocks injects also apply to session locks.</summary>
[Tier.Unit]
public sealed class SessionTests : IDisposable
{
    private readonly TestLocks _locks = new();

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Hold_blocks_only_the_specified_lock_of_a_session()
    {
        await using var session = await _locks.OpenSessionAsync(LeaseOptions.DefaultTtl);
        using var otherHolder = _locks.Hold("order:42");

        (await session.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();
        (await session.Mutex("order:43").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Lose_revokes_one_session_lease_without_affecting_the_session_or_its_other_leases()
    {
        await using var session = await _locks.OpenSessionAsync(LeaseOptions.DefaultTtl);
        var lostLease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var otherLease = await session.Mutex("order:43").AcquireAsync(TimeSpan.Zero);

        _locks.Lose("order:42");

        lostLease.Lost.IsCancellationRequested.ShouldBeTrue();
        otherLease.ThrowIfLost();
        session.Lost.IsCancellationRequested.ShouldBeFalse();
        _locks.Held.ShouldBe([new LockName("order:43")]);
    }

    [Fact]
    public async Task Closing_a_session_releases_its_locks_and_records_the_releases()
    {
        var session = await _locks.OpenSessionAsync(LeaseOptions.DefaultTtl);
        await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        (await session.CloseAsync()).ShouldBeTrue();

        _locks.Held.ShouldBeEmpty();
        _locks.History.Select(lockEvent => lockEvent.Kind).ShouldBe([LockEventKind.Acquired, LockEventKind.Released]);
    }

    [Fact]
    public async Task Closing_a_session_during_an_outage_throws_but_disposing_it_does_not()
    {
        var session = await _locks.OpenSessionAsync(LeaseOptions.DefaultTtl);
        await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        using var outage = _locks.Fail();

        await Should.ThrowAsync<LockUnavailableException>(async () => await session.CloseAsync());
        await session.DisposeAsync();

        _locks.Held.ShouldBeEmpty();
    }
}
