using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

/// <summary>Compares the expiration of entries in the in-memory store with a dictionary of deadlines.</summary>
[Tier.Unit]
public sealed class MemoryLifetimeModelTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Entries_expire_according_to_their_latest_put(int seed)
    {
        var random = new Random(seed);
        var time = new FakeTimeProvider();
        var store = new InMemoryVersionedStore(timeProvider: time);
        var deadlines = new Dictionary<string, DateTimeOffset>();
        for (var step = 0; step < 500; step++)
        {
            var key = $"key:{random.Next(20)}";
            var ttl = TimeSpan.FromSeconds(random.Next(1, 15));
            switch (random.Next(5))
            {
                case 0:
                    await store.DeleteAsync(key);
                    deadlines.Remove(key);
                    break;
                case 1:
                    await store.PutAsync(key, step);
                    deadlines[key] = DateTimeOffset.MaxValue;
                    break;
                default:
                    await store.PutAsync(key, step, Lifetime.Of(ttl));
                    deadlines[key] = time.GetUtcNow() + ttl;
                    break;
            }

            time.Advance(TimeSpan.FromSeconds(random.Next(3)));

            var actual = await store.ListAllAsync<int>(KeyRange.All).Select(entry => entry.Key).ToListAsync();
            actual.ShouldBe(deadlines.Where(pair => pair.Value > time.GetUtcNow()).Select(pair => pair.Key), ignoreOrder: true);
        }
    }
}
