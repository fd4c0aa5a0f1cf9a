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
        var changes = new List<Entry<int>>();
        for (var step = 0; step < 400; step++)
        {
            time.Advance(TimeSpan.FromSeconds(random.Next(10)));
            var key = $"key:{random.Next(5)}";
            var entry = await store.PutAsync(key, step);
            changes.Add(entry);

            var pastIndex = Math.Max(0, changes.Count - random.Next(1, 40));
            var past = changes[pastIndex];
            var laterVersions = changes.Skip(pastIndex + 1).Where(change => change.Key == past.Key).ToList();
            var listing = store.ListChangesAsync<int>(KeyRange.Key(past.Key), past.ModifyRevision).Select(change => change.Entry!);
            if (IsTrimmed(laterVersions))
            {
                await Should.ThrowAsync<HistoryCompactedException>(async () => await store.GetAsOfAsync<int>(past.Key, past.ModifyRevision));
                await Should.ThrowAsync<HistoryCompactedException>(async () => await listing.ToListAsync());
            }
            else
            {
                (await store.GetAsOfAsync<int>(past.Key, past.ModifyRevision)).ShouldBe(past);
                (await listing.ToListAsync()).ShouldBe(laterVersions);
            }
        }
    }

    // A version is trimmed if more than MaxVersions follow it, and it was replaced at least a minute before the latest write of its entry.
    private static bool IsTrimmed(List<Entry<int>> laterVersions)
    {
        if (laterVersions.Count <= MaxVersions)
            return false;

        var microsecondsSinceReplaced = laterVersions[^1].ModifyRevision - laterVersions[0].ModifyRevision;
        return microsecondsSinceReplaced >= MicrosecondsPerMinute;
    }
}
