using System.Runtime.CompilerServices;
using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Redis;

/// <summary>
/// Derives events by polling the locks, because Redis sends no lock events. A lease that starts and ends between two polls is missed, and the reason why a
/// lease ended is unknown.
/// </summary>
internal sealed class LockDifferences(Func<CancellationToken, IAsyncEnumerable<LockSeen>> list, TimeProvider clock)
{
    public async IAsyncEnumerable<EventSeen> EveryAsync(TimeSpan interval, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var before = await LookAsync(cancellationToken).ConfigureAwait(false);
        while (true)
        {
            await Task.Delay(interval, clock, cancellationToken).ConfigureAwait(false);
            var now = await LookAsync(cancellationToken).ConfigureAwait(false);
            foreach (var happened in Between(before, now, clock.GetUtcNow()))
                yield return happened;
            before = now;
        }
    }

    /// <summary>Returns the differences between two polls. Ended leases come first, because in a handoff one lease ends before the next starts.</summary>
    private static IEnumerable<EventSeen> Between(Dictionary<string, EventSeen> before, Dictionary<string, EventSeen> now, DateTimeOffset at) =>
    [
        .. before.Where(pair => !now.ContainsKey(pair.Key)).Select(pair => pair.Value with { Type = "ended", At = at }),
        .. now.Where(pair => !before.ContainsKey(pair.Key)).Select(pair => pair.Value with { At = at }),
    ];

    private async Task<Dictionary<string, EventSeen>> LookAsync(CancellationToken cancellationToken)
    {
        var leases = new Dictionary<string, EventSeen>(StringComparer.Ordinal);
        await foreach (var one in list(cancellationToken).ConfigureAwait(false))
        {
            foreach (var holder in one.Holders)
                leases[holder.LeaseId] = new EventSeen("granted", one.Name, holder.LeaseId, holder.Owner, Token: null, Waited: null, default);
        }
        return leases;
    }
}
