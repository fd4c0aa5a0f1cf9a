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
    public async Task A_free_lock_is_granted(HeldAs kind)
    {
        await using var lease = await Locks.Lock(kind, "order:42").TryAcquireAsync().WithPatience();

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
    public async Task A_lease_that_is_released_in_the_background_never_refuses_its_own_process(HeldAs kind)
    {
        for (var round = 0; round < 5; round++)
        {
            var lease = await Locks.Lock(kind, "order:42", new LeaseOptions { ReleaseInBackground = true }).AcquireAsync(TimeSpan.Zero).WithPatience();

            await lease.DisposeAsync();

            await using var next = await Locks.Rival(kind, "order:42").TryAcquireAsync().WithPatience();
            next.ShouldNotBeNull().FencingToken.ShouldBeGreaterThan(lease.FencingToken);
            (await lease.ReleaseAsync().WithPatience()).ShouldBeTrue();
        }
    }

    [Theory]
    [OfferedKinds]
    public async Task A_conflict_names_the_lock_and_says_when_to_ask_again(HeldAs kind)
    {
        await using var lease = await Locks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithPatience();

        foreach (var locks in new[] { Locks, OtherLocks })
        {
            (await locks.Rival(kind, "order:42").TryAcquireAsync().WithPatience()).ShouldBeNull();
            var conflict = await Should.ThrowAsync<LockConflictException>(() => locks.Rival(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithPatience());
            conflict.Name.ShouldBe(new LockName("order:42"));
            conflict.Message.ShouldContain("order:42");
            conflict.RetryAfter.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromTicks(1), TimeSpan.FromSeconds(1));
        }
    }

    [Theory]
    [OfferedKinds]
    public async Task Releasing_and_disposing_again_is_harmless_and_never_frees_the_next_holders_lock(HeldAs kind)
    {
        var first = await Locks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithPatience();
        (await first.ReleaseAsync().WithPatience()).ShouldBeTrue();
        await using var second = await OtherLocks.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithPatience();

        (await first.ReleaseAsync().WithPatience()).ShouldBeTrue();
        await first.DisposeAsync();
        await first.DisposeAsync();

        second.ThrowIfLost();
        (await Locks.Rival(kind, "order:42").TryAcquireAsync().WithPatience()).ShouldBeNull();
        (await second.ReleaseAsync().WithPatience()).ShouldBeTrue();
        Should.Throw<LockLostException>(first.ThrowIfLost).Message.ShouldContain("released");
        first.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Theory]
    [OfferedKinds]
    public async Task Tokens_rise_with_every_grant_of_a_lock_by_any_provider(HeldAs kind)
    {
        var tokens = new List<FencingToken>();
        for (var grant = 0; grant < 50; grant++)
        {
            var provider = grant % 3 == 0 ? OtherLocks : Locks;
            await using (var lease = await provider.Lock(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithPatience())
                tokens.Add(lease.FencingToken);
            await using (var rival = await provider.Rival(kind, "order:42").AcquireAsync(TimeSpan.Zero).WithPatience())
                tokens.Add(rival.FencingToken);
        }

        tokens.ShouldBe(tokens.Distinct().Order());
    }

    [Theory]
    [OfferedKinds]
    public void A_lock_without_a_name_is_refused(HeldAs kind) =>
        Should.Throw<ArgumentNullException>(() => Locks.Lock(kind, null!)).ParamName.ShouldBe("name");

    [Theory]
    [OfferedKinds]
    public async Task A_wait_below_zero_is_refused_with_the_locks_name(HeldAs kind)
    {
        foreach (var wait in new[] { TimeSpan.FromTicks(-1), TimeSpan.FromMilliseconds(-2), TimeSpan.MinValue })
        {
            var tried = await Should.ThrowAsync<ArgumentOutOfRangeException>(() => Locks.Lock(kind, "order:42").TryAcquireAsync(wait).WithPatience());
            var wanted = await Should.ThrowAsync<ArgumentOutOfRangeException>(() => Locks.Lock(kind, "order:42").AcquireAsync(wait).WithPatience());

            tried.ParamName.ShouldBe("wait");
            tried.Message.ShouldContain("order:42");
            wanted.ParamName.ShouldBe("wait");
            wanted.Message.ShouldContain("order:42");
        }
    }
}
