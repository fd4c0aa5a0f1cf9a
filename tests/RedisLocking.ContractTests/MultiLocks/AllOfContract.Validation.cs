using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.MultiLocks;

public abstract partial class AllOfContract<TFixture>
{
    [Fact]
    public void AllOf_rejects_an_empty_or_null_list_of_locks()
    {
        Should.Throw<ArgumentException>(() => Locks.AllOf((IReadOnlyList<IDistributedLock>)[]))
            .Message.ShouldContain("AllOf takes 1 to 1,000 locks; 0 were passed.");
        Should.Throw<ArgumentNullException>(() => Locks.AllOf((IReadOnlyList<IDistributedLock>)null!)).ParamName.ShouldBe("locks");
        Should.Throw<ArgumentException>(() => Locks.AllOf(Locks.Mutex("a"), null!)).Message.ShouldContain("null");
    }

    [Fact]
    public void AllOf_rejects_1001_locks() =>
        Should.Throw<ArgumentException>(() => Locks.AllOf(CreateNames(1001))).Message.ShouldContain("AllOf takes 1 to 1,000 locks; 1001 were passed.");

    [Fact]
    public async Task AllOf_acquires_1000_locks()
    {
        await using var lease = await Locks.AllOf(CreateNames(1000)).AcquireAsync(TimeSpan.Zero).AsTask().WaitAsync(TestTimeouts.LongOperation);

        lease.Parts.Count.ShouldBe(1000);
        (await lease.ReleaseAsync().AsTask().WaitAsync(TestTimeouts.LongOperation)).ShouldBeTrue();
    }

    [Fact]
    public void AllOf_rejects_a_duplicate_name()
    {
        Should.Throw<ArgumentException>(() => Locks.AllOf("a", "b", "a")).Message.ShouldContain("Lock 'a' occurs twice");
        Should.Throw<ArgumentException>(() => Locks.AllOf(Locks.AllOf("a", "b"), Locks.Mutex("b"))).Message.ShouldContain("Lock 'b' occurs twice");
    }

    [Fact]
    public void AllOf_rejects_a_lock_of_another_provider()
    {
        using var otherProvider = new InMemoryLockProvider();

        Should.Throw<ArgumentException>(() => Locks.AllOf(Locks.Mutex("a"), otherProvider.Mutex("b")))
            .Message.ShouldContain("Lock 'b' belongs to another provider");
        Should.Throw<ArgumentException>(() => Locks.AllOf(Locks.Mutex("a"), otherProvider.AllOf("b", "c")))
            .Message.ShouldContain("Lock 'b' belongs to another provider");
    }

    [Fact]
    public async Task AllOf_rejects_a_negative_wait()
    {
        var exception = await Should.ThrowAsync<ArgumentOutOfRangeException>(
            () => Locks.AllOf("a", "b").TryAcquireAsync(TimeSpan.FromTicks(-1)).WithTestTimeout());

        exception.ParamName.ShouldBe("wait");
    }

    private static LockName[] CreateNames(int count) =>
        [.. Enumerable.Range(0, count).Select(number => new LockName("many:" + number.ToString(CultureInfo.InvariantCulture)))];
}
