using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Tests the limits on the number of keys that a body can read and write.</summary>
[Tier.Unit]
public sealed class StmLimitTests
{
    private readonly ObservedStore _store = new(new InMemoryVersionedStore(timeProvider: new FakeTimeProvider()));

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    [InlineData(StmIsolation.RepeatableReads)]
    [InlineData(StmIsolation.ReadCommitted)]
    public async Task GetManyAsync_rejects_more_than_1000_keys_without_a_request(StmIsolation isolation)
    {
        var exception = await Should.ThrowAsync<ArgumentException>(_store.RunAsync(tx => tx.GetManyAsync<int>(CreateKeys(0, 1500)).AsTask(), isolation));

        exception.Message.ShouldContain("can read at most 1,000 keys, but 1,500 were requested");
        _store.Requests.ShouldBe(0);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    [InlineData(StmIsolation.RepeatableReads)]
    public async Task Read_of_the_1001st_distinct_key_throws(StmIsolation isolation) => await _store.RunAsync(
        async tx =>
        {
            foreach (var key in CreateKeys(0, 1000))
                await tx.GetAsync<int>(key);

            // Reading a key again doesn't count toward the limit.
            await tx.GetAsync<int>("key:0");

            var exception = await Should.ThrowAsync<ArgumentException>(async () => await tx.GetAsync<int>("key:1000"));
            exception.Message.ShouldContain("A RunAsync body can read at most 1,000 keys");
            _store.ItemsSent.ShouldBeLessThan(3 * 1000);
        },
        isolation);

    [Fact]
    public async Task ReadCommitted_body_can_read_more_than_1000_keys()
    {
        await _store.RunAsync(
            async tx =>
            {
                await tx.GetManyAsync<int>(CreateKeys(0, 1000));
                await tx.GetManyAsync<int>(CreateKeys(1000, 1000));
                tx.Put("result", 1);
            },
            StmIsolation.ReadCommitted);

        (await _store.GetValueAsync<int>("result")).ShouldBe(1);
    }

    [Fact]
    public async Task Keys_read_by_a_previous_attempt_do_not_count_toward_the_limit()
    {
        await _store.RunAsync(async tx =>
        {
            var start = await tx.GetAsync<int>("start");
            await tx.GetManyAsync<int>(CreateKeys(start, 900));

            // Force a retry, which reads 900 other keys.
            if (start == 0)
                await _store.Inner.PutAsync("start", 900);
            tx.Put("result", start);
        });

        (await _store.GetValueAsync<int>("result")).ShouldBe(900);
    }

    [Fact]
    public async Task Write_of_the_1001st_distinct_key_throws() => await _store.RunAsync(tx =>
    {
        foreach (var key in CreateKeys(0, 1000))
            tx.Put(key, 1);

        // Writing a key again doesn't count toward the limit.
        tx.Put("key:0", 2);

        Should.Throw<ArgumentException>(() => tx.Put("key:1000", 1)).Message.ShouldContain("can write at most 1,000 keys");
        return Task.CompletedTask;
    });

    [Fact]
    public async Task Commit_rejects_more_than_1000_read_and_written_keys_in_total()
    {
        var exception = await Should.ThrowAsync<ArgumentException>(_store.RunAsync(async tx =>
        {
            await tx.GetManyAsync<int>(CreateKeys(0, 1000));
            tx.Put("result", 1);
        }));

        exception.Message.ShouldContain("Reads, writes and required leases count toward this limit");
    }

    private static IEnumerable<string> CreateKeys(int start, int count) => Enumerable.Range(start, count).Select(index => $"key:{index}");
}
