using System.Globalization;
using RedisLocking.Optimistic;

namespace Transfers.Orders;

/// <summary>Stores an order and its lines under one version. A line is added only if the order is unchanged since it was read.</summary>
public sealed class OrderStore(IVersionedStore store)
{
    private const string Head = "head";

    // A transaction has at most 1,000 operations.
    private const int LinesPerRead = 500;

    /// <summary>Appends a line to the order.</summary>
    public async Task AddLineAsync(string order, string text)
    {
        var group = store.Group("order:" + order);
        while (true)
        {
            var snapshot = await group.ReadAsync([Head]);
            var lines = snapshot.Member<int>(Head)?.Value ?? 0;
            try
            {
                await group.ChangeAsync(snapshot.Version, [EntryChange.Put(group.Key(GetLineName(lines)), text), EntryChange.Put(group.Key(Head), lines + 1)]);
                return;
            }
            catch (VersionConflictException)
            {
                // Another caller changed the order, so read it again and retry.
            }
        }
    }

    /// <summary>Reads all lines from the same version of the order.</summary>
    public async Task<IReadOnlyList<string>> ReadAsync(string order)
    {
        var group = store.Group("order:" + order);
        while (true)
        {
            var head = await group.ReadAsync([Head]);
            var names = Enumerable.Range(0, head.Member<int>(Head)?.Value ?? 0).Select(GetLineName);
            List<string> lines = [];
            var isUnchanged = true;
            foreach (var page in names.Chunk(LinesPerRead))
            {
                var snapshot = await group.ReadAsync(page);
                isUnchanged &= snapshot.Version == head.Version;
                lines.AddRange(page.Select(name => snapshot.Member<string>(name)!.Value));
            }

            if (isUnchanged)
                return lines;
        }
    }

    private static string GetLineName(int number) => "line:" + number.ToString(CultureInfo.InvariantCulture);
}
