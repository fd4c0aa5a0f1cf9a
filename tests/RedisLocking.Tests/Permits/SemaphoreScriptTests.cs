using RedisLocking.Acquisition;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests the Redis scripts for semaphores.</summary>
[Tier.Redis]
public sealed class SemaphoreScriptTests(RedisServerFixture redis) : IAsyncLifetime
{
    private readonly PermitStore _store = new(redis.Server);

    private RedisServer Server => redis.Server;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Acquire_is_rejected_when_all_permits_are_held()
    {
        (await _store.AcquireAsync(PermitId(1, of: 2))).ShouldBeGreaterThan(0);
        (await _store.AcquireAsync(PermitId(2, of: 2))).ShouldBeGreaterThan(0);

        (await _store.AcquireAsync(PermitId(3, of: 2))).ShouldBeInRange(-600_000, -1);
        await _store.ReleaseAsync(PermitId(1, of: 2));
        (await _store.AcquireAsync(PermitId(3, of: 2))).ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Batched_acquires_do_not_exceed_the_permit_count()
    {
        var replies = await Task.WhenAll(Enumerable.Range(1, 10).Select(lease => _store.AcquireAsync(PermitId(lease, of: 3))));

        replies.Count(reply => reply > 0).ShouldBe(3);
        (await _store.GetHoldersAsync()).Length.ShouldBe(3);
    }

    [Theory]
    [InlineData("1s2 2s2 3s2", 2)]
    [InlineData("1s9999 2s9999", 2)]
    [InlineData("1s10000 2s10000", 2)]
    [InlineData("1s2 2w", 1)]
    [InlineData("1w 2s2", 1)]
    [InlineData("1w 2w", 1)]
    public async Task Free_lock_that_is_requested_repeatedly_in_one_call_admits_only_compatible_holders(string leases, int holderCount)
    {
        var ids = Array.ConvertAll(leases.Split(' '), lease => PermitStore.CreateLeaseId("aaa", lease));

        await _store.JoinInOneCallAsync(ids);

        (await _store.GetHoldersAsync()).ShouldBe(ids[..holderCount], ignoreOrder: true);
        (await Server.CliAsync("PTTL", _store.Keys.Lock)).Number.ShouldBeInRange(1, 600_000);
    }

    [Theory]
    [InlineData("aaa", "s1", 128, false)]
    [InlineData("aaa", "s1", 129, true)]
    [InlineData("bbb", "s1", 1, true)]
    [InlineData("aaa", "s2", 3, true)]
    public async Task Extend_reports_other_waiters_unless_all_are_known_to_belong_to_the_caller(string process, string kind, int waiterCount, bool othersWait)
    {
        var holder = PermitStore.CreateLeaseId("aaa", "1s1");
        await _store.AcquireAsync(holder);
        await _store.JoinInOneCallAsync([.. Enumerable.Range(2, waiterCount).Select(lease => PermitStore.CreateLeaseId(process, $"{lease}{kind}"))]);

        var reply = await _store.ExtendAsync(holder);

        reply.IsHeld.ShouldBeTrue();
        reply.OthersWait.ShouldBe(othersWait);
    }

    [Fact]
    public async Task Extend_reports_which_of_the_other_lease_IDs_are_held()
    {
        await _store.AcquireAsync(PermitId(1, of: 3));
        await _store.AcquireAsync(PermitId(3, of: 3));

        var reply = await _store.ExtendAsync(PermitId(1, of: 3), PermitId(2, of: 3), PermitId(3, of: 3));

        reply.AreOtherIdsHeld.ShouldBe([false, true]);
    }

    [Fact]
    public async Task Permit_of_an_expired_holder_becomes_available()
    {
        await _store.AcquireAsync(PermitId(1, of: 2));
        await _store.AcquireAsync(PermitId(2, of: 2));
        await _store.ExpireAsync(PermitId(1, of: 2));

        (await _store.AcquireAsync(PermitId(3, of: 2))).ShouldBeGreaterThan(0);

        (await _store.GetHoldersAsync()).ShouldBe([PermitId(2, of: 2), PermitId(3, of: 2)], ignoreOrder: true);
    }

    [Fact]
    public async Task Semaphore_uses_the_size_of_the_caller_when_all_holders_have_expired()
    {
        await _store.AcquireAsync(PermitId(1, of: 1));
        await _store.ExpireAsync(PermitId(1, of: 1));

        (await _store.AcquireAsync(PermitId(2, of: 2))).ShouldBeGreaterThan(0);
        (await _store.AcquireAsync(PermitId(3, of: 2))).ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Release_admits_as_many_waiters_as_there_are_free_permits()
    {
        await _store.AcquireAsync(PermitId(1, of: 2));
        await _store.AcquireAsync(PermitId(2, of: 2));
        for (var lease = 3; lease <= 5; lease++)
            await _store.PollAsync(PermitId(lease, of: 2));

        (await _store.ReleaseAsync(PermitId(1, of: 2))).ShouldBe(2);

        (await _store.GetHoldersAsync()).ShouldBe([PermitId(2, of: 2), PermitId(3, of: 2)], ignoreOrder: true);
        (await _store.GetWaitersAsync()).ShouldBe([PermitId(4, of: 2), PermitId(5, of: 2)]);
    }

    [Fact]
    public async Task Releasing_the_last_permit_deletes_the_lock_key()
    {
        await _store.AcquireAsync(PermitId(1, of: 2));
        await _store.AcquireAsync(PermitId(2, of: 2));

        (await _store.ReleaseAsync(PermitId(1, of: 2))).ShouldBe(1);
        (await _store.ReleaseAsync(PermitId(2, of: 2))).ShouldBe(1);

        (await Server.GetKeysAsync(_store.Prefix)).ShouldBe([_store.CounterKey]);
    }

    [Fact]
    public async Task Leave_by_the_last_holder_deletes_the_lock_key()
    {
        await _store.AcquireAsync(PermitId(1, of: 2));

        (await _store.LeaveAsync(PermitId(1, of: 2))).ShouldBeTrue();

        (await Server.GetKeysAsync(_store.Prefix)).ShouldBe([_store.CounterKey]);
    }

    [Fact]
    [Tier.System]
    public async Task Size_of_a_newer_provider_applies_to_all_callers_and_evicts_no_holder()
    {
        await using var newer = await CreateNewerStoreAsync();
        for (var lease = 1; lease <= 3; lease++)
            await _store.AcquireAsync(PermitId(lease, of: 3));

        HasOtherPermitCount(await newer.AcquireAsync(PermitId(4, of: 1))).ShouldBeTrue();

        (await _store.GetHoldersAsync()).Length.ShouldBe(3);
        await _store.ReleaseAsync(PermitId(1, of: 3));
        HasOtherPermitCount(await _store.AcquireAsync(PermitId(5, of: 3))).ShouldBeTrue();
        await _store.ReleaseAsync(PermitId(2, of: 3));
        await _store.ReleaseAsync(PermitId(3, of: 3));
        (await newer.AcquireAsync(PermitId(6, of: 1))).ShouldBeGreaterThan(0);
    }

    [Fact]
    [Tier.System]
    public async Task Greater_size_of_a_newer_provider_admits_waiters()
    {
        await using var newer = await CreateNewerStoreAsync();
        await _store.AcquireAsync(PermitId(1, of: 1));
        await _store.PollAsync(PermitId(2, of: 1));

        var reply = await newer.PollAsync(PermitId(3, of: 3));

        reply.Status.ShouldBe(AcquireStatus.Granted);
        reply.HasOtherPermitCount.ShouldBeTrue();
        (await _store.GetHoldersAsync()).Length.ShouldBe(3);
    }

    [Fact]
    [Tier.System]
    public async Task Size_of_an_older_provider_is_ignored()
    {
        await using var newer = await CreateNewerStoreAsync();
        await newer.AcquireAsync(PermitId(1, of: 1));

        HasOtherPermitCount(await _store.AcquireAsync(PermitId(2, of: 5))).ShouldBeTrue();
        (await _store.PollAsync(PermitId(2, of: 5))).ShouldSatisfyAllConditions(
            reply => reply.Status.ShouldBe(AcquireStatus.QueuedNotSubscribed),
            reply => reply.HasOtherPermitCount.ShouldBeTrue());

        (await _store.GetHoldersAsync()).ShouldBe([PermitId(1, of: 1)]);
    }

    [Fact]
    public async Task Acquiring_a_semaphore_as_another_kind_fails_and_reports_both_kinds()
    {
        await _store.AcquireAsync(PermitId(1, of: 2));

        (await Should.ThrowAsync<StoreFailure>(() => _store.AcquireAsync(PermitStore.CreateLeaseId("aaa", "1r")))).Message
            .ShouldBe("the lock is held as a semaphore but was requested as a reader-writer lock. Use a different name for each lock type");
        (await Should.ThrowAsync<StoreFailure>(() => _store.PollAsync(PermitStore.CreateLeaseId("aaa", "1w")))).Message
            .ShouldBe("the lock is held as a semaphore but was requested as a reader-writer lock. Use a different name for each lock type");

        (await _store.GetHoldersAsync()).ShouldBe([PermitId(1, of: 2)]);
    }

    private static string PermitId(int lease, int of) => PermitStore.CreateLeaseId("aaa", $"{lease}s{of}");

    // Bit 62 of the reply is flipped when the permit count differs. See acquire.lua.
    private static bool HasOtherPermitCount(long reply) => (reply < 0) != ((reply & (1L << 62)) != 0);

    private async Task<PermitStore> CreateNewerStoreAsync()
    {
        // The newer of two providers is determined by the clock, with millisecond resolution.
        var later = TimeProvider.System.GetUtcNow().AddMilliseconds(20);
        await Eventually.BecomesTrueAsync(() => TimeProvider.System.GetUtcNow() > later, "the clock has advanced");
        return new PermitStore(Server, _store.Prefix);
    }
}
