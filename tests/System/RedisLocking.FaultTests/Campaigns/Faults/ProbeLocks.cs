using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.FaultTests.Histories;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Tracks the locks that one worker acquires during one fault. Their names share a prefix.</summary>
internal static class ProbeLocks
{
    // A provider releases its orphaned locks in a background sweep every 5 seconds. This timeout allows for multiple sweeps.
    private static readonly TimeSpan SweepTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public static string NewPrefix(Random random) => FormattableString.Invariant($"{CampaignRules.ProbePrefix}{random.Next()}-");

    /// <summary>Waits until the worker's calls for these locks have completed and none of the locks remain in Redis. Records a failure on timeout.</summary>
    public static async Task WaitForReleaseOrRecordStuckAsync(CampaignEnvironment environment, CampaignWorker worker, string prefix)
    {
        var started = Clock.Now;
        while (!worker.HasExited)
        {
            await Task.Delay(PollInterval);
            var haveCompleted = worker.HasProbed(prefix);
            var names = await environment.Servers.GetLockNamesAsync();
            var remaining = names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).ToList();
            if (haveCompleted && remaining.Count == 0)
                return;
            if (Clock.Now - started < SweepTimeout)
                continue;

            if (!haveCompleted)
                worker.Record(new Failed(Clock.Now, worker.Name, $"a call for a lock {prefix}* hangs"));
            foreach (var name in remaining)
                worker.Record(new Stuck(Clock.Now, worker.Name, name));
            return;
        }
    }
}
