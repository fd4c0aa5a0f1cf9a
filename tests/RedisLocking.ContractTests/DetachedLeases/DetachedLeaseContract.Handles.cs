using RedisLocking.ContractTests.Kinds;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.DetachedLeases;

public abstract partial class DetachedLeaseContract<TFixture>
{
    [Fact]
    public async Task Invalid_or_truncated_handle_is_rejected_without_appearing_in_the_message()
    {
        var original = await Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await original.DetachAsync(LongTtl).WithTestTimeout();

        Should.Throw<ArgumentNullException>(() => Locks.Attach(null!)).ParamName.ShouldBe("handle");
        string[] invalidHandles =
        [
            "a", "AAAA", "document", handle.Value[1..], handle.Value[..^1], handle.Value[..^4], handle.Value[..8],
            handle.Value + "AAAA", handle.Value + handle.Value,
        ];
        foreach (var broken in invalidHandles)
        {
            var exception = Should.Throw<ArgumentException>(() => Locks.Attach(new LeaseHandle(broken)));
            exception.ParamName.ShouldBe("handle");
            exception.Message.ShouldNotContain(handle.Value[..8]);
        }

        (await Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Theory]
    [OfferedKinds]
    public async Task Forged_handle_matches_no_lease(HeldAs kind)
    {
        var lease = await Locks.Lock(kind, "document:42", new LeaseOptions { Owner = "ada" }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await lease.DetachAsync(LongTtl).WithTestTimeout();

        await ShouldBeInvalidAsync(OtherLocks.Attach(HandleForger.AlterSecret(handle)));
        await ShouldBeInvalidAsync(OtherLocks.Attach(HandleForger.ReplaceText(handle, "ada", "eve")));

        (await Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Theory]
    [OfferedKinds]
    public async Task A_handle_of_one_lock_never_acts_on_another(HeldAs kind)
    {
        var original = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await original.DetachAsync(LongTtl).WithTestTimeout();
        var otherLease = await Locks.Lock(kind, "document:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var otherHandle = await otherLease.DetachAsync(LongTtl).WithTestTimeout();

        var forged = Locks.Attach(HandleForger.ReplaceText(handle, "document:42", "document:43"));
        forged.Name.ShouldBe(new LockName("document:43"));
        await ShouldBeInvalidAsync(forged);

        (await Locks.Attach(handle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await OtherLocks.ConflictingLock(kind, "document:43").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        (await Locks.Attach(otherHandle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Theory]
    [OfferedKinds]
    public async Task Handle_from_another_store_matches_no_lease(HeldAs kind)
    {
        await using var otherStore = CreateIsolatedProvider();
        await otherStore.ConnectAsync();
        var foreignLease = await otherStore.Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var foreignHandle = await foreignLease.DetachAsync(LongTtl).WithTestTimeout();
        var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await ShouldBeInvalidAsync(Locks.Attach(foreignHandle));

        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await otherStore.Locks.Attach(foreignHandle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Theory]
    [OfferedKinds]
    public async Task Successive_leases_of_a_lock_have_different_handles(HeldAs kind)
    {
        var firstLease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var firstHandle = await firstLease.DetachAsync(LongTtl).WithTestTimeout();
        (await Locks.Attach(firstHandle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        var secondLease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var secondHandle = await secondLease.DetachAsync(LongTtl).WithTestTimeout();

        HandleForger.GetSecret(secondHandle).ShouldNotBe(HandleForger.GetSecret(firstHandle));
        Locks.Attach(secondHandle).FencingToken.ShouldBeGreaterThan(Locks.Attach(firstHandle).FencingToken);
        await ShouldBeInvalidAsync(Locks.Attach(firstHandle));
        (await Locks.Attach(secondHandle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Attach_throws_after_the_provider_is_disposed()
    {
        var original = await Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await original.DetachAsync(LongTtl).WithTestTimeout();
        await Provider.DisposeLocksAsync();

        Should.Throw<ObjectDisposedException>(() => Locks.Attach(handle));
    }
}
