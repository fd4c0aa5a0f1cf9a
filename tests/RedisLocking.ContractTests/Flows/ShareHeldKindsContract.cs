using RedisLocking.ContractTests.Kinds;
using RedisLocking.ContractTests.Providers;
using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Flows;

/// <summary>Tests ShareHeld with the features that a quorum provider doesn't support.</summary>
public abstract class ShareHeldKindsContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    private static readonly LeaseOptions Shared = new() { ShareHeld = true };

    [Fact]
    public async Task A_reader_shares_the_lease_of_a_writer()
    {
        await Locks.WriteLock("catalog").RunAsync((writer, ct) => Locks.ReadLock("catalog", Shared).RunAsync(
            async (reader, readerCt) =>
            {
                reader.LeaseId.ShouldBe(writer.LeaseId);
                await Locks.WriteLock("catalog", Shared).RunAsync(DoNothingAsync, readerCt);
            },
            ct)).WithTestTimeout();
    }

    [Theory]
    [InlineData(HeldAs.Reader, HeldAs.Writer, "it needs the write lock")]
    [InlineData(HeldAs.Reader, HeldAs.Mutex, "a different lock type")]
    [InlineData(HeldAs.Mutex, HeldAs.Reader, "a different lock type")]
    [InlineData(HeldAs.Permit, HeldAs.Mutex, "a different lock type")]
    public async Task Lease_that_excludes_fewer_callers_than_requested_is_not_shared(HeldAs held, HeldAs wanted, string reason)
    {
        var outer = held == HeldAs.Permit ? Locks.Semaphore("catalog", 3) : Locks.Lock(held, "catalog");

        var exception = await Should.ThrowAsync<LockHeldByFlowException>(() =>
            outer.RunAsync((_, ct) => Locks.Lock(wanted, "catalog", Shared).RunAsync(DoNothingAsync, ct)).WithTestTimeout());

        exception.Message.ShouldContain(reason);
    }

    [Fact]
    public async Task Nested_semaphore_call_with_ShareHeld_acquires_no_second_permit()
    {
        var mails = Locks.Semaphore("mails", 3, Shared);

        var seen = await mails.RunAsync(
            (_, ct) => mails.RunAsync((_, innerCt) => Administration.FindAsync("mails", innerCt).AsTask(), ct)).WithTestTimeout();

        seen.ShouldNotBeNull().HolderCount.ShouldBe(1);
    }

    [Fact]
    public async Task Lost_lease_cancels_the_nested_call_and_rejects_the_next_one()
    {
        var order = Locks.Mutex("order:42", Shared);
        var ranAgain = false;

        await Should.ThrowAsync<LockLostException>(() => order.RunAsync(async (_, _) =>
        {
            await Should.ThrowAsync<LockLostException>(() => order.RunAsync(ForceReleaseAndWaitAsync, CancellationToken.None));
            await order.RunAsync(
                (_, _) =>
                {
                    ranAgain = true;
                    return Task.CompletedTask;
                },
                CancellationToken.None);
        }).WithTestTimeout());

        ranAgain.ShouldBeFalse();

        async Task ForceReleaseAndWaitAsync(ILockLease lease, CancellationToken ct)
        {
            await Administration.ForceReleaseAsync("order:42", CancellationToken.None);
            await Task.Delay(Timeout.Infinite, ct);
        }
    }

    [Fact]
    public async Task A_shared_lease_cannot_be_detached()
    {
        var order = Locks.Mutex("order:42", Shared);

        await order.RunAsync(async (outer, ct) =>
        {
            await Should.ThrowAsync<InvalidOperationException>(
                () => order.RunAsync((inner, innerCt) => inner.DetachAsync(cancellationToken: innerCt).AsTask(), ct));
            await Should.ThrowAsync<LockHeldByFlowException>(() => order.TryAcquireDetachedAsync(TimeSpan.Zero, ct).AsTask());
            outer.ThrowIfLost();
        }).WithTestTimeout();
    }

    [Fact]
    public async Task A_shared_lease_guards_data_and_cannot_be_upgraded()
    {
        var catalog = Locks.ReadLock("catalog", Shared);

        await catalog.RunAsync(async (_, ct) =>
        {
            await using var shared = await catalog.AcquireAsync(TimeSpan.Zero, ct);

            // The shared lease can be used as a transaction guard and as the lifetime of an entry.
            Should.NotThrow(() => (shared.IsHeld(), Lifetime.Of(shared)));
            (await Should.ThrowAsync<InvalidOperationException>(() => shared.TryUpgradeAsync(TimeSpan.Zero, ct).AsTask()))
                .Message.ShouldContain("shared with an outer call");
        }).WithTestTimeout();
    }

    [Fact]
    public void Election_rejects_ShareHeld() =>
        Should.Throw<NotSupportedException>(() => Locks.Election("scheduler", Shared)).Message.ShouldContain("ShareHeld");

    private static Task DoNothingAsync(ILockLease lease, CancellationToken ct) => Task.CompletedTask;
}
