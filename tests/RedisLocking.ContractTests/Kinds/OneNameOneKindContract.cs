using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Kinds;

/// <summary>
/// Verifies that requesting a name that is held as another kind of lock is an error rather than a conflict, because waiting for it isn't possible.
/// </summary>
public abstract class OneNameOneKindContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Theory]
    [MemberData(nameof(HeldAsExtensions.MismatchedKinds), MemberType = typeof(HeldAsExtensions))]
    public async Task A_name_that_is_held_as_another_kind_is_unavailable(HeldAs held, HeldAs requested, string expectedMessage)
    {
        await using var holder = await Locks.Lock(held, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        foreach (var locks in new[] { Locks, OtherLocks })
        {
            var immediate = await Should.ThrowAsync<LockUnavailableException>(() => locks.Lock(requested, "order:42").TryAcquireAsync().WithTestTimeout());
            var waited = await Should.ThrowAsync<LockUnavailableException>(() => locks.Lock(requested, "order:42").AcquireAsync(LongWait).WithTestTimeout());

            immediate.Name.ShouldBe(new LockName("order:42"));
            immediate.Message.ShouldContain($"'order:42' {expectedMessage}. Use a different name for each lock type");
            waited.Message.ShouldContain(expectedMessage);
            immediate.IsOtherKind.ShouldBeTrue();
            waited.IsOtherKind.ShouldBeTrue();
        }

        holder.ThrowIfLost();
    }

    [Theory]
    [InlineData(HeldAs.Mutex, HeldAs.Reader)]
    [InlineData(HeldAs.Reader, HeldAs.Permit)]
    [InlineData(HeldAs.Writer, HeldAs.Mutex)]
    [InlineData(HeldAs.Permit, HeldAs.Writer)]
    public async Task Released_name_can_be_acquired_as_any_kind(HeldAs held, HeldAs requested)
    {
        var holder = await Locks.Lock(held, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = OtherLocks.ConflictingLock(held, "order:42").AcquireAsync(LongWait).AsTask();
        await holder.DisposeAsync();
        await (await waiting.WithTestTimeout()).DisposeAsync();

        await using var next = await OtherLocks.Lock(requested, "order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        next.FencingToken.ShouldBeGreaterThan(holder.FencingToken);
    }
}
