using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Administration;

/// <summary>
/// Defines the contract of lock administration. This file covers inspecting one lock, and the other files cover listing and forced releases.
/// </summary>
public abstract partial class AdministrationContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    private static readonly TimeSpan LongTtl = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task FindAsync_returns_null_for_a_free_lock()
    {
        (await Administration.FindAsync("document:42").WithTestTimeout()).ShouldBeNull();
        await (await Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();
        (await OtherAdministration.FindAsync("document:42").WithTestTimeout()).ShouldBeNull();
    }

    [Theory]
    [InlineData(HeldAs.Mutex, LockType.Mutex, null, null)]
    [InlineData(HeldAs.Reader, LockType.ReadWrite, LockMode.Read, null)]
    [InlineData(HeldAs.Writer, LockType.ReadWrite, LockMode.Write, null)]
    [InlineData(HeldAs.Permit, LockType.Semaphore, null, 1)]
    public async Task FindAsync_reports_the_holder_mode_and_expiration_of_a_held_lock(HeldAs kind, LockType type, LockMode? mode, int? permits)
    {
        var options = new LeaseOptions { Owner = "ada", Ttl = LongTtl };
        var lease = await Locks.Lock(kind, "document:42", options).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var info = (await OtherAdministration.FindAsync("document:42").WithTestTimeout()).ShouldNotBeNull();

        info.Name.Value.ShouldBe("document:42");
        info.Type.ShouldBe(type);
        info.HolderCount.ShouldBe(1);
        info.Waiters.ShouldBe(0);
        info.Permits.ShouldBe(permits);
        var holder = info.Holders.ShouldHaveSingleItem();
        holder.LeaseId.ShouldBe(lease.LeaseId);
        holder.Owner.ShouldBe("ada");
        holder.ProcessId.ShouldBe(Environment.ProcessId);
        holder.IsDetached.ShouldBeFalse();
        holder.Mode.ShouldBe(mode);
        holder.Machine.ShouldBe(Environment.MachineName);
        holder.Since.ShouldNotBeNull();
        holder.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(1), LongTtl);

        // Detaching the lease keeps the owner and the mode, but the holder gets a new ID and no longer belongs to a process.
        var detached = Locks.Attach(await lease.DetachAsync().WithTestTimeout());
        var detachedInfo = (await OtherAdministration.FindAsync("document:42").WithTestTimeout()).ShouldNotBeNull();
        detachedInfo.Type.ShouldBe(type);
        detachedInfo.HolderCount.ShouldBe(1);
        detachedInfo.Permits.ShouldBe(permits);
        var detachedHolder = detachedInfo.Holders.ShouldHaveSingleItem();
        detachedHolder.Owner.ShouldBe("ada");
        detachedHolder.Machine.ShouldBeNull();
        detachedHolder.ProcessId.ShouldBeNull();
        detachedHolder.IsDetached.ShouldBeTrue();
        detachedHolder.Mode.ShouldBe(mode);
        detachedHolder.LeaseId.ShouldNotBe(lease.LeaseId);
        detachedHolder.Since.ShouldNotBeNull().ShouldBeGreaterThanOrEqualTo(holder.Since.Value);
        detachedHolder.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromMinutes(1), LongTtl);

        // The ID of the detached lease stays the same when a process holds it.
        var heldLocally = await detached.HoldAsync().WithTestTimeout();
        var handle = await heldLocally.DetachAsync().WithTestTimeout();
        await using (await OtherLocks.Attach(handle).HoldAsync().WithTestTimeout())
            (await Administration.FindAsync("document:42").WithTestTimeout())!.Holders.ShouldHaveSingleItem().LeaseId.ShouldBe(detachedHolder.LeaseId);
        (await Administration.FindAsync("document:42").WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Holders_are_listed_in_order_of_expiration()
    {
        await using var hoursLease = await Locks.ReadLock("catalog", new LeaseOptions { Ttl = TimeSpan.FromHours(5) })
            .AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var minutesLease = await OtherLocks.ReadLock("catalog", new LeaseOptions { Ttl = TimeSpan.FromMinutes(5) })
            .AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var dayLease = await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var dayHandle = await dayLease.DetachAsync(TimeSpan.FromHours(24)).WithTestTimeout();

        var info = (await Administration.FindAsync("catalog").WithTestTimeout()).ShouldNotBeNull();

        info.HolderCount.ShouldBe(3);
        info.Holders.Select(holder => holder.LeaseId).Take(2).ShouldBe([minutesLease.LeaseId, hoursLease.LeaseId]);
        info.Holders[2].IsDetached.ShouldBeTrue();
        (await Locks.Attach(dayHandle).ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task At_most_100_holders_are_listed_but_all_are_counted()
    {
        for (var holder = 0; holder < 103; holder++)
            await Locks.Semaphore("smtp", 200).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var info = (await OtherAdministration.FindAsync("smtp").WithTestTimeout()).ShouldNotBeNull();

        info.HolderCount.ShouldBe(103);
        info.Holders.Count.ShouldBe(ILockAdministration.MaxHolders);
        info.Permits.ShouldBe(200);
        var forced = (await Administration.ForceReleaseAsync("smtp").WithTestTimeout()).ShouldNotBeNull();
        forced.Holders.Count.ShouldBe(ILockAdministration.MaxHolders);
        (await Administration.FindAsync("smtp").WithTestTimeout()).ShouldBeNull();
    }

    [Theory]
    [OfferedKinds]
    public async Task FindAsync_counts_and_lists_the_waiters(HeldAs kind)
    {
        await using var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait, cancellation.Token).AsTask();

        LockInfo? info = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                info = await Administration.FindAsync("document:42").WithTestTimeout();
                return info is { HolderCount: 1, Waiters: 1 };
            },
            "one caller is waiting");
        var waiter = info!.Queue.ShouldHaveSingleItem();
        waiter.Owner.ShouldBeNull();
        waiter.Machine.ShouldBe(Environment.MachineName);
        waiter.ProcessId.ShouldBe(Environment.ProcessId);
        LockMode? expectedMode = kind is HeldAs.Reader or HeldAs.Writer ? LockMode.Write : null;
        waiter.Mode.ShouldBe(expectedMode);

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
    }

    [Theory]
    [MemberData(nameof(UnusualStrings.Names), MemberType = typeof(UnusualStrings))]
    public async Task Name_with_special_characters_is_found_listed_detached_and_force_released_unchanged(string name)
    {
        var original = await Locks.Mutex(name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var handle = await original.DetachAsync(LongTtl).WithTestTimeout();
        OtherLocks.Attach(handle).Name.ShouldBe(new LockName(name));

        (await Administration.FindAsync(name).WithTestTimeout()).ShouldNotBeNull().Name.ShouldBe(new LockName(name));
        (await ListNamesAsync("")).ShouldBe([name]);
        (await ListNamesAsync(name)).ShouldBe([name]);
        (await Administration.ForceReleaseAsync(name).WithTestTimeout()).ShouldNotBeNull().Name.ShouldBe(new LockName(name));
        (await ListNamesAsync("")).ShouldBeEmpty();
        (await OtherLocks.Attach(handle).CheckAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Administration_rejects_null_arguments_and_canceled_tokens()
    {
        var canceled = new CancellationToken(canceled: true);
        await using var lease = await Locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await Should.ThrowAsync<ArgumentNullException>(async () => await Administration.FindAsync(null!))).ParamName.ShouldBe("name");
        (await Should.ThrowAsync<ArgumentNullException>(async () => await Administration.ForceReleaseAsync(null!))).ParamName.ShouldBe("name");
        (await Should.ThrowAsync<ArgumentNullException>(async () => await Administration.ListAsync(null!))).ParamName.ShouldBe("prefix");
        await Should.ThrowAsync<OperationCanceledException>(async () => await Administration.FindAsync("document:42", canceled));
        await Should.ThrowAsync<OperationCanceledException>(async () => await Administration.ListAsync(cancellationToken: canceled));
        await Should.ThrowAsync<OperationCanceledException>(async () => await Administration.ForceReleaseAsync("document:42", canceled));

        lease.ThrowIfLost();
    }
}
