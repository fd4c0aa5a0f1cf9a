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
    private readonly HashSet<DateTimeOffset> _requiredOccurrences = [];
    private readonly HashSet<DateTimeOffset> _allowedOccurrences = [];
    private readonly List<DateTimeOffset> _outageMinutes = [];

    public void RecordRun(DateTimeOffset occurrence, Release release, bool isComplete) => _runs.Enqueue((occurrence, release, isComplete));

    /// <summary>Records the running hosts at a whole minute, before they act.</summary>
    public void OnMinute(DateTimeOffset now, IReadOnlyList<Release> running)
    {
        foreach (var release in running)
            _lastUp[release] = now;
        if (running.Count == 0)
            _outageMinutes.Add(now);
        if (running.Any(release => release.IsDueAt(now)))
            _requiredOccurrences.Add(now);

        // During an outage, the next host relies on the last recorded schedule.
        if (_requiredOccurrences.Contains(now) || GetRecentReleases().Any(release => release.IsDueAt(now)))
            _allowedOccurrences.Add(now);
    }

    /// <summary>Records a deployment, before its host starts.</summary>
    public void OnStart(DateTimeOffset now, Release release)
    {
        var continuesSameRelease = GetRecentReleases() is [var onlyRelease] && onlyRelease == release;
        if (continuesSameRelease)
            RequireMissedOccurrences(release);

        _outageMinutes.Clear();
        _lastUp[release] = now;
    }

    /// <summary>Describes each occurrence that didn't complete exactly once, and each that a host ran although it wasn't allowed to.</summary>
    public IEnumerable<string> FindFaults()
    {
        var completions = _runs.Where(run => run.IsComplete).CountBy(run => run.Occurrence).ToDictionary();
        var started = _runs.Select(run => run.Occurrence);
        var completionFaults = _requiredOccurrences.Union(started)
            .Where(time => completions.GetValueOrDefault(time) != 1)
            .Select(time => $"{time:HH:mm} completed {completions.GetValueOrDefault(time)} times instead of once");
        var unexpectedRuns = _runs.DistinctBy(run => run.Occurrence)
            .Where(run => !IsAllowedToRun(run.Release, run.Occurrence))
            .Select(run => $"{run.Occurrence:HH:mm} was not due, but {run.Release} ran it");
        return completionFaults.Concat(unexpectedRuns);
    }

    // The occurrences of the outage must still run: all of them with RunAll, and otherwise only the latest.
    private void RequireMissedOccurrences(Release release)
    {
        var missed = _outageMinutes.Where(release.IsDueAt);
        _requiredOccurrences.UnionWith(rule == MissedRuns.RunAll ? missed : missed.TakeLast(1));
    }

    private bool IsAllowedToRun(Release release, DateTimeOffset occurrence) => release.IsDueAt(occurrence) && _allowedOccurrences.Contains(occurrence);

    // Returns the release that was up last, and those that were up within MaxRecordAge of it.
    private Release[] GetRecentReleases()
    {
        if (_lastUp.Count == 0)
            return [];

        var latestUp = _lastUp.Values.Max();
        return [.. _lastUp.Where(host => latestUp - host.Value <= MaxRecordAge).Select(host => host.Key)];
    }
}
