using System.Collections.Concurrent;
using RedisLocking.Jobs;

namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>The test oracle. From the hosts that are up in each minute, it determines which occurrences must run and which are allowed to.</summary>
internal sealed class Ledger(MissedRuns rule)
{
    /// <summary>A host corrects the job record once a minute, so the record can contain a removed schedule for this long.</summary>
    private static readonly TimeSpan MaxRecordAge = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<(DateTimeOffset Occurrence, Release Release, bool IsComplete)> _runs = new();
    private readonly Dictionary<Release, DateTimeOffset> _lastUp = [];
    private readonly HashSet<DateTimeOffset> _due = [];
    private readonly HashSet<DateTimeOffset> _allowed = [];
    private readonly List<DateTimeOffset> _outage = [];

    public void RecordRun(DateTimeOffset occurrence, Release release, bool isComplete) => _runs.Enqueue((occurrence, release, isComplete));

    /// <summary>Records the running hosts at a whole minute, before they act.</summary>
    public void OnMinute(DateTimeOffset now, IReadOnlyList<Release> running)
    {
        foreach (var release in running)
            _lastUp[release] = now;
        if (running.Count == 0)
            _outage.Add(now);
        if (running.Any(release => release.IsDueAt(now)))
            _due.Add(now);

        // An old host doesn't write its schedule to the record, so a new host must rely on the last recorded schedule.
        var recorded = GetRecentReleases(static release => !release.IsOld);
        if (_due.Contains(now) || recorded.Length == 0 || recorded.Any(release => release.IsDueAt(now)))
            _allowed.Add(now);
    }

    /// <summary>Records a deployment, before its host starts.</summary>
    public void OnStart(DateTimeOffset now, Release release, IReadOnlyList<Release> running)
    {
        var continuesSameRelease = !release.IsOld && GetRecentReleases(static _ => true) is [var only] && only == release;
        if (continuesSameRelease)
            _due.UnionWith(_outage.Where(release.IsDueAt).TakeLast(rule == MissedRuns.RunAll ? int.MaxValue : 1));

        // The last run of an old host shows that the schedule has changed.
        var isFirstNewHost = !release.IsOld && running.All(static other => other.IsOld);
        if (isFirstNewHost
            && _runs.LastOrDefault() is { Release.IsOld: true } last
            && !release.IsDueAt(last.Occurrence)
            && !WasNewHostUpSince(last.Occurrence))
        {
            _allowed.RemoveWhere(time => time > last.Occurrence && !_due.Contains(time));
        }

        _outage.Clear();
        _lastUp[release] = now;
    }

    public IEnumerable<string> FindFaults()
    {
        var completions = _runs.Where(run => run.IsComplete).CountBy(run => run.Occurrence).ToDictionary();
        var started = _runs.Select(run => run.Occurrence);
        var completionFaults = _due.Union(started)
            .Where(time => completions.GetValueOrDefault(time) != 1)
            .Select(time => $"{time:HH:mm} is complete {completions.GetValueOrDefault(time)} times");
        var unexpectedRuns = _runs.DistinctBy(run => run.Occurrence)
            .Where(run => !run.Release.IsOld && !(run.Release.IsDueAt(run.Occurrence) && _allowed.Contains(run.Occurrence)))
            .Select(run => $"{run.Occurrence:HH:mm} was not due, but {run.Release} ran it");
        return completionFaults.Concat(unexpectedRuns);
    }

    private bool WasNewHostUpSince(DateTimeOffset time) => _lastUp.Any(host => !host.Key.IsOld && host.Value >= time);

    private Release[] GetRecentReleases(Func<Release, bool> filter)
    {
        var hosts = _lastUp.Where(host => filter(host.Key)).ToList();
        return [.. hosts.Where(host => hosts.Max(other => other.Value) - host.Value <= MaxRecordAge).Select(host => host.Key)];
    }
}
