using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Compares the history of the in-memory store with a list of all changes.</summary>
[Tier.Unit]
public sealed class MemoryHistoryModelTests
{
    private const int MaxVersions = 3;
    private const long MicrosecondsPerMinute = 60_000_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Past_reads_and_changes_match_the_model_while_MaxVersions_trims_the_history(int seed)
    {
        var random = new Random(seed);
        var time = new FakeTimeProvider();
        var store = new InMemoryVersionedStore(timeProvider: time);
        await store.History.EnableAsync(new HistoryLimits { MaxVersions = MaxVersions });
        var changes = new List<(string Key, Entry<int> Entry)>();
        for (var step = 0; step < 400; step++)
        {
            time.Advance(TimeSpan.FromSeconds(random.Next(10)));
            var key = $"key:{random.Next(5)}";
            changes.Add((key, await store.PutAsync(key, step)));

            var index = Math.Max(0, changes.Count - random.Next(1, 40));
            var (pastKey, past) = changes[index];
            var later = changes.Skip(index + 1).Where(change => change.Key == pastKey).Select(change => change.Entry).ToList();
            var isTrimmed = later.Count > MaxVersions && later[0].ModifyRevision <= later[^1].ModifyRevision - MicrosecondsPerMinute;
            var listing = store.ListChangesAsync<int>(KeyRange.Key(pastKey), past.ModifyRevision).Select(change => change.Entry!);
            if (isTrimmed)
            {
                await Should.ThrowAsync<HistoryCompactedException>(async () => await store.GetAsOfAsync<int>(pastKey, past.ModifyRevision));
                await Should.ThrowAsync<HistoryCompactedException>(async () => await listing.ToListAsync());
            }
            else
            {
                (await store.GetAsOfAsync<int>(pastKey, past.ModifyRevision)).ShouldBe(past);
                (await listing.ToListAsync()).ShouldBe(later);
            }
        }
    }
}
