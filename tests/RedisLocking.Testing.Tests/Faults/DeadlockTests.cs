using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.Faults;

[Tier.Unit]
public sealed class DeadlockTests : IDisposable
{
    private static readonly TimeSpan Forever = Timeout.InfiniteTimeSpan;

    private readonly TestLocks _locks = new();

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Deadlock_fault_makes_every_wait_a_victim_until_it_is_disposed()
    {
        using (_locks.Deadlock("b"))
        {
            (await Should.ThrowAsync<LockDeadlockException>(() => _locks.Mutex("b").AcquireAsync(Forever).WithTestTimeout())).Name.Value.ShouldBe("b");
            await Should.ThrowAsync<LockDeadlockException>(() => _locks.AllOf("a", "b").AcquireAsync(Forever).WithTestTimeout());
            (await _locks.Mutex("b").TryAcquireAsync(Forever).WithTestTimeout()).ShouldBeNull();
            _locks.Held.ShouldBeEmpty();
        }

        await using var lease = await _locks.Mutex("b").AcquireAsync(TimeSpan.Zero);
    }

    [Fact]
    public async Task Deadlock_fault_rejects_an_upgrade_and_makes_a_campaign_wait()
    {
        await using var reader = await _locks.ReadLock("catalog").AcquireAsync(Forever);
        using (_locks.Deadlock("catalog"))
            (await reader.TryUpgradeAsync(Forever).WithTestTimeout()).ShouldBeNull();

        Task<ILeadership> campaign;
        using (_locks.Deadlock("billing"))
            campaign = _locks.Election("billing").CampaignAsync("here").AsTask();
        await using var leadership = (await campaign.WithTestTimeout()).ShouldNotBeNull();
    }
}
