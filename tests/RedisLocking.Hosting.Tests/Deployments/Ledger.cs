using System.Collections.Concurrent;
using RedisLocking.Jobs;

namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>The test oracle. From the hosts that are up in each minute, it determines which occurrences must run and which are allowed to.</summary>
/// <remarks>An old host uses version 0.3.0 of the library, and a new host uses the current version.</remarks>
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

        // An old host doesn't write its schedule to the record, so a new host must rely on the last recorded schedule.
        var recorded = GetRecentReleases(static release => !release.IsOld);
        if (_requiredOccurrences.Contains(now) || recorded.Length == 0 || recorded.Any(release => release.IsDueAt(now)))
            _allowedOccurrences.Add(now);
    }

    /// <summary>Records a deployment, before its host starts.</summary>
    public void OnStart(DateTimeOffset now, Release release, IReadOnlyList<Release> running)
    {
        var continuesSameRelease = !release.IsOld && GetRecentReleases(static _ => true) is [var onlyRelease] && onlyRelease == release;
        if (continuesSameRelease)
            RequireMissedOccurrences(release);

        var isFirstNewHost = !release.IsOld && running.All(static other => other.IsOld);
        if (isFirstNewHost)
            DisallowCatchUpIfScheduleChanged(release);

        _outageMinutes.Clear();
        _lastUp[release] = now;
    }

    /// <summary>Describes each occurrence that didn't complete exactly once, and each that a new host ran although it wasn't allowed to.</summary>
    public IEnumerable<string> FindFaults()
    {
        var completions = _runs.Where(run => run.IsComplete).CountBy(run => run.Occurrence).ToDictionary();
        var started = _runs.Select(run => run.Occurrence);
        var completionFaults = _requiredOccurrences.Union(started)
            .Where(time => completions.GetValueOrDefault(time) != 1)
            .Select(time => $"{time:HH:mm} completed {completions.GetValueOrDefault(time)} times instead of once");
        var unexpectedRuns = _runs.DistinctBy(run => run.Occurrence)
            .Where(run => !run.Release.IsOld && !IsAllowedToRun(run.Release, run.Occurrence))
            .Select(run => $"{run.Occurrence:HH:mm} was not due, but {run.Release} ran it");
        return completionFaults.Concat(unexpectedRuns);
    }

    // The occurrences of the outage must still run: all of them with RunAll, and otherwise only the latest.
    private void RequireMissedOccurrences(Release release)
    {
        var missed = _outageMinutes.Where(release.IsDueAt);
        _requiredOccurrences.UnionWith(rule == MissedRuns.RunAll ? missed : missed.TakeLast(1));
    }

    // If the last run was on an old host and doesn't fit the new schedule, the new host can detect that the schedule has changed.
    // It must then not catch up on later occurrences that were never due.
    private void DisallowCatchUpIfScheduleChanged(Release release)
    {
        if (_runs.LastOrDefault() is not { Release.IsOld: true } lastRun)
            return;

        var isChangeDetectable = !release.IsDueAt(lastRun.Occurrence) && !WasNewHostUpSince(lastRun.Occurrence);
        if (isChangeDetectable)
            _allowedOccurrences.RemoveWhere(time => time > lastRun.Occurrence && !_requiredOccurrences.Contains(time));
    }

    private bool IsAllowedToRun(Release release, DateTimeOffset occurrence) => release.IsDueAt(occurrence) && _allowedOccurrences.Contains(occurrence);

    private bool WasNewHostUpSince(DateTimeOffset time) => _lastUp.Any(host => !host.Key.IsOld && host.Value >= time);

    // Of the matching releases, returns the one that was up last and those that were up within MaxRecordAge of it.
    private Release[] GetRecentReleases(Func<Release, bool> filter)
    {
        var hosts = _lastUp.Where(host => filter(host.Key)).ToList();
        if (hosts.Count == 0)
            return [];

        var latestUp = hosts.Max(host => host.Value);
        return [.. hosts.Where(host => latestUp - host.Value <= MaxRecordAge).Select(host => host.Key)];
    }
}
