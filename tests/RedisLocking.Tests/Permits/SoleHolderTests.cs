using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Verifies that a reader or writer that acquires a free lock is stored as a string until another request is made for the lock.</summary>
[Tier.Redis]
public sealed class SoleHolderTests(RedisServerFixture redis) : IAsyncLifetime
{
    private static readonly string ReaderA = PermitStore.CreateLeaseId("aaa", "1r");
    private static readonly string ReaderB = PermitStore.CreateLeaseId("bbb", "1r");
    private static readonly string WriterA = PermitStore.CreateLeaseId("aaa", "2w");

    private readonly PermitStore _store = new(redis.Server);

    private RedisServer Server => redis.Server;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData("1r")]
    [InlineData("1w")]
    public async Task Sole_holder_is_stored_as_a_string_with_its_TTL_until_it_releases(string sequence)
    {
        var id = PermitStore.CreateLeaseId("aaa", sequence);
        await _store.AcquireAsync(id, ttl: 300_000);

        (await Server.CliAsync("GET", _store.Keys.Lock)).Text.ShouldBe(id);
        (await Server.CliAsync("PTTL", _store.Keys.Lock)).Number.ShouldBeInRange(1, 300_000);
        (await _store.RenewAsync(id)).ShouldBe(1);
        (await Server.CliAsync("TYPE", _store.Keys.Lock)).Text.ShouldBe("string");
        (await _store.ReleaseAsync(id)).ShouldBe(1);
        (await _store.ReleaseAsync(id)).ShouldBe(0);
        (await Server.GetKeysAsync(_store.Prefix)).ShouldBe([_store.CounterKey]);
    }

    [Fact]
    public async Task Second_reader_does_not_shorten_the_lease_of_the_first()
    {
        await _store.AcquireAsync(ReaderA, ttl: 500_000);
        await _store.AcquireAsync(ReaderB, ttl: 180_000);

        (await Server.GetRemainingTtlAsync(_store.Keys.Lock, ReaderA)).TotalMilliseconds.ShouldBeInRange(200_000, 500_000);
        (await Server.GetRemainingTtlAsync(_store.Keys.Lock, ReaderB)).TotalMilliseconds.ShouldBeInRange(1, 180_000);
        (await _store.RenewAsync(ReaderA)).ShouldBe(1);
        (await _store.ReleaseAsync(ReaderA)).ShouldBe(1);
        (await _store.GetHoldersAsync()).ShouldBe([ReaderB]);
    }

    [Fact]
    public async Task Conflicting_request_converts_the_string_to_a_sorted_set()
    {
        await _store.AcquireAsync(WriterA);
        await _store.PollAsync(ReaderA);

        (await Server.CliAsync("TYPE", _store.Keys.Lock)).Text.ShouldBe("zset");
        (await _store.RenewAsync(WriterA)).ShouldBe(1);
        (await _store.ReleaseAsync(WriterA)).ShouldBe(2);
        (await _store.GetHoldersAsync()).ShouldBe([ReaderA]);
    }

    [Fact]
    public async Task Holder_whose_key_was_persisted_remains_until_it_releases()
    {
        await _store.AcquireAsync(WriterA);
        await Server.CliAsync("PERSIST", _store.Keys.Lock);

        // A conflict returns the negated time until the holder expires, which now exceeds the holder's original TTL.
        (await _store.AcquireAsync(ReaderA)).ShouldBeLessThan(-600_000);
        (await _store.ReleaseAsync(WriterA)).ShouldBe(1);
        (await _store.AcquireAsync(ReaderA)).ShouldBeGreaterThan(0);
    }

    [Fact]
    public async Task Release_renew_and_leave_with_another_ID_do_not_affect_a_sole_holder()
    {
        await _store.AcquireAsync(ReaderA);

        (await _store.ReleaseAsync(ReaderB)).ShouldBe(0);
        (await _store.RenewAsync(ReaderB)).ShouldBe(0);
        (await _store.LeaveAsync(ReaderB)).ShouldBeFalse();

        (await _store.GetHoldersAsync()).ShouldBe([ReaderA]);
        (await _store.RenewAsync(ReaderA)).ShouldBe(1);
    }
}
