using System.Runtime.CompilerServices;
using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Redis;

/// <summary>
/// Derives events by polling the locks, because Redis sends no lock events. A lease that starts and ends between two polls is missed, and the reason why a
/// lease ended is unknown.
/// </summary>
internal sealed class LockEventPoller(Func<CancellationToken, IAsyncEnumerable<LockView>> listLocks, TimeProvider clock)
{
    public async IAsyncEnumerable<EventView> WatchAsync(TimeSpan interval, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var previous = await PollAsync(cancellationToken).ConfigureAwait(false);
        while (true)
        {
            await Task.Delay(interval, clock, cancellationToken).ConfigureAwait(false);
            var current = await PollAsync(cancellationToken).ConfigureAwait(false);
            foreach (var lockEvent in GetChanges(previous, current, clock.GetUtcNow()))
                yield return lockEvent;
            previous = current;
        }
    }

    /// <summary>Returns the differences between two polls. Ended leases come first, because in a handoff one lease ends before the next starts.</summary>
    private static IEnumerable<EventView> GetChanges(Dictionary<string, EventView> previous, Dictionary<string, EventView> current, DateTimeOffset at)
    {
        var ended = previous
            .Where(pair => !current.ContainsKey(pair.Key))
            .Select(pair => pair.Value with { Type = "ended", At = at });
        var acquired = current
            .Where(pair => !previous.ContainsKey(pair.Key))
            .Select(pair => pair.Value with { At = at });
        return [.. ended, .. acquired];
    }

    /// <summary>Returns a <c>granted</c> event for each current lease, by lease ID. The time of the events isn't set yet.</summary>
    private async Task<Dictionary<string, EventView>> PollAsync(CancellationToken cancellationToken)
    {
        var leases = new Dictionary<string, EventView>(StringComparer.Ordinal);
        await foreach (var lockView in listLocks(cancellationToken).ConfigureAwait(false))
        {
            foreach (var holder in lockView.Holders)
                leases[holder.LeaseId] = new EventView("granted", lockView.Name, holder.LeaseId, holder.Owner, Token: null, Waited: null, At: default);
        }
        return leases;
    }
}
