using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Kinds;

/// <summary>
/// Defines the contract that all kinds of locks share. This file covers acquiring and releasing, and the other files cover waiting and loss.
/// </summary>
public abstract partial class EveryKindContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Theory]
    [OfferedKinds]
    public async Task Free_lock_is_acquired(HeldAs kind)
    {
        await using var lease = await Locks.Lock(kind, "order:42").TryAcquireAsync().WithTestTimeout();

        lease.ShouldNotBeNull();
        lease.Name.ShouldBe(new LockName("order:42"));
        lease.FencingToken.Value.ShouldBePositive();
        lease.LeaseId.ShouldContain($"{Environment.MachineName}/{Environment.ProcessId}/");
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        lease.Parts.ShouldBeEmpty();
        lease.ThrowIfLost();
    }

    [Theory]
    [OfferedKinds]
    public async Task Background_release_never_causes_a_conflict_in_its_own_process(HeldAs kind)
    {
        for (var round = 0; round < 5; round++)
        {
            var lease = await Locks.Lock(kind, "order:42", new LeaseOptions { ReleaseInBackground = true }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

            await lease.DisposeAsync();

            await using var next = await Locks.ConflictingLock(kind, "order:42").TryAcquireAsync().WithTestTimeout();
            next.ShouldNotBeNull().FencingToken.ShouldBeGreaterThan(lease.FencingToken);
            (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        }
    }

    [Theory]
    [OfferedKinds]
    public async Task Conflict_includes_the_lock_name_and_RetryAfter(HeldAs kind)
    {
        await using var lease = await Locks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        foreach (var locks in new[] { Locks, OtherLocks })
        {
            (await locks.ConflictingLock(kind, "order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
            var conflict = await Should.ThrowAsync<LockConflictException>(
                () => locks.ConflictingLock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout());
            conflict.Name.ShouldBe(new LockName("order:42"));
            conflict.Message.ShouldContain("order:42");
            conflict.RetryAfter.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromTicks(1), TimeSpan.FromSeconds(1));
        }
    }

    [Theory]
    [OfferedKinds]
    public async Task Repeated_release_and_disposal_never_free_the_lock_of_the_next_holder(HeldAs kind)
    {
        var first = await Locks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await first.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await using var second = await OtherLocks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await first.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await first.DisposeAsync();
        await first.DisposeAsync();

        second.ThrowIfLost();
        (await Locks.ConflictingLock(kind, "order:42").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await second.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        Should.Throw<LockLostException>(first.ThrowIfLost).Message.ShouldContain("released");
        first.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Theory]
    [OfferedKinds]
    public async Task Tokens_increase_with_every_acquisition_by_any_provider(HeldAs kind)
    {
        var tokens = new List<FencingToken>();
        for (var round = 0; round < 50; round++)
        {
            var provider = round % 3 == 0 ? OtherLocks : Locks;
            await using (var lease = await provider.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout())
                tokens.Add(lease.FencingToken);
            await using (var competitor = await provider.ConflictingLock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout())
                tokens.Add(competitor.FencingToken);
        }

        tokens.ShouldBe(tokens.Distinct().Order());
    }

    [Theory]
    [OfferedKinds]
    public void Null_lock_name_is_rejected(HeldAs kind) =>
        Should.Throw<ArgumentNullException>(() => Locks.Lock(kind, null!)).ParamName.ShouldBe("name");

    [Theory]
    [OfferedKinds]
    public async Task Negative_wait_is_rejected_with_the_lock_name(HeldAs kind)
    {
        foreach (var wait in new[] { TimeSpan.FromTicks(-1), TimeSpan.FromMilliseconds(-2), TimeSpan.MinValue })
        {
            var distributedLock = Locks.Lock(kind, "order:42");
            var tryAcquireError = await Should.ThrowAsync<ArgumentOutOfRangeException>(() => distributedLock.TryAcquireAsync(wait).WithTestTimeout());
            var acquireError = await Should.ThrowAsync<ArgumentOutOfRangeException>(() => distributedLock.AcquireAsync(wait).WithTestTimeout());

            tryAcquireError.ParamName.ShouldBe("wait");
            tryAcquireError.Message.ShouldContain("order:42");
            acquireError.ParamName.ShouldBe("wait");
            acquireError.Message.ShouldContain("order:42");
        }
    }
}
