using RedisLocking.Core.Locks;

namespace RedisLocking.Server.Events;

/// <summary>
/// Merges lock events from two sources into one sequence: messages from service instances, and periodic polls of the store. Messages are accurate and
/// arrive quickly, but in any order. Polls also find leases that no message reported, but with a delay. Duplicate reports of a tracked or recently ended
/// lease are suppressed.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>The acquisition of an exclusive lock proves that its previous leases are no longer valid, even if no message reported that.</item>
/// <item>A recently ended lease isn't reported as started again, even if its acquisition message arrives after its release message.</item>
/// <item>A lease that is missing from a poll is considered ended only if it was known before the poll started.</item>
/// <item>
/// A poll ignores an untracked lease that was acquired less than <see cref="MaxMessageDelay"/> ago. Its acquisition message might still arrive, and only
/// the message contains the fencing token and the wait time.
/// </item>
/// <item>The first poll tracks all leases that it finds, even recently acquired ones, but reports an acquisition only if its message arrives.</item>
/// <item>An event that no message reported is marked as inferred, and an inferred end is never reported as a release.</item>
/// </list>
/// </remarks>
internal sealed class LeaseEventMerger(KnownLeaseIndex leases, LossDetector lossDetector, InferredEndBuffer output)
{
    /// <summary>The time that is allowed for the delivery of a message.</summary>
    public static readonly TimeSpan MaxMessageDelay = TimeSpan.FromSeconds(1);

    /// <summary>The minimum time for which an ended lease is remembered.</summary>
    private static readonly TimeSpan EndRetention = TimeSpan.FromSeconds(10);

    /// <summary>The maximum time between the last poll that found an application's lease and its expiration, for it to be reported as expired.</summary>
    private static readonly TimeSpan MaxUnobservedTime = TimeSpan.FromSeconds(2);

    /// <summary>The maximum number of tracked leases. At the limit, all leases are discarded, and the next poll starts over.</summary>
    public const int MaxTrackedLeases = 50_000;

    private readonly Lock _gate = new();
    private readonly RecentTimeCache _endTimesByLeaseId = new(EndRetention);
    private readonly RecentTimeCache _lastEndTimesByName = new(EndRetention);
    private bool _hasPolled;
    private DateTimeOffset _previousPollStartedAt;

    /// <summary>Applies an event that a service instance reported.</summary>
    public void Apply(LockEvent lockEvent)
    {
        lock (_gate)
        {
            RotateCaches(lockEvent.At);
            switch (lockEvent.Type)
            {
                case LockEventType.Granted or LockEventType.HandedOff when lockEvent.LeaseId is { } id:
                    ApplyAcquisition(lockEvent, id);
                    break;

                case LockEventType.Forced:
                    ApplyForcedRelease(lockEvent);
                    break;

                case LockEventType.Released or LockEventType.Expired when lockEvent.LeaseId is { } id:
                    ApplyEnd(lockEvent, id);
                    break;

                default:
                    output.Publish(lockEvent);
                    break;
            }
        }
    }

    /// <summary>Applies the result of a poll of all locks.</summary>
    /// <param name="locks">The held locks.</param>
    /// <param name="startedAt">The time when the poll started.</param>
    /// <param name="now">The time when the poll completed.</param>
    public void ApplyPoll(IEnumerable<LockInfo> locks, DateTimeOffset startedAt, DateTimeOffset now)
    {
        lock (_gate)
        {
            RotateCaches(now);
            var listedHolders = locks
                .SelectMany(info => info.Holders.Select(holder => (info, holder)))
                .DistinctBy(pair => pair.holder.LeaseId, StringComparer.Ordinal)
                .ToList();
            var heldIds = listedHolders.Select(pair => pair.holder.LeaseId).ToHashSet(StringComparer.Ordinal);

            // If a lock has more holders than the poll lists, it's unknown which of its leases still exist, so none of them counts as missing.
            var truncated = locks
                .Where(info => info.HolderCount > info.Holders.Count)
                .DistinctBy(info => info.Name)
                .ToDictionary(info => info.Name.Value, StringComparer.Ordinal);
            var missing = leases.All
                .Where(known => known.DiscoveredAt < startedAt)
                .Where(known => !heldIds.Contains(known.Id) && !truncated.ContainsKey(known.Name))
                .ToList();
            foreach (var known in missing)
                EndUnreported(known, now);
            foreach (var (info, holder) in listedHolders)
                ApplyHolder(info, holder, now);
            leases.AdjustMetric(truncated.Values);
            _hasPolled = true;
            _previousPollStartedAt = startedAt;
        }
    }

    /// <summary>Discards the tracked leases because there are too many locks to poll. Only messages produce events afterward.</summary>
    /// <param name="polledLocks">The locks that the poll has read. The metric counts their leases as held until the next poll.</param>
    public void StopPolling(IEnumerable<LockInfo> polledLocks)
    {
        lock (_gate)
        {
            Reset();
            leases.AdjustMetric(polledLocks);
        }
    }

    /// <inheritdoc cref="InferredEndBuffer.PublishDue()"/>
    public void PublishDue()
    {
        lock (_gate)
            output.PublishDue();
    }

    public KnownLease? Find(string id)
    {
        lock (_gate)
            return leases.Find(id);
    }

    private void ApplyAcquisition(LockEvent acquisition, string id)
    {
        if (_endTimesByLeaseId.Contains(id))
            return;

        var known = leases.Find(id);
        if (known is null)
        {
            StartLease(acquisition, id, GetExpiration(acquisition), acquisition.At);
        }
        else if (!known.IsReported)
        {
            known.IsReported = true;
            output.Publish(acquisition);
        }
    }

    private void ApplyEnd(LockEvent end, string id)
    {
        if (_endTimesByLeaseId.Contains(id))
        {
            output.TryReplace(end, inferred => inferred.LeaseId == id);
            return;
        }

        MarkEnded(id, end.Name, end.At);
        output.Publish(end);
    }

    private void ApplyHolder(LockInfo info, LockHolder holder, DateTimeOffset now)
    {
        if (leases.Find(holder.LeaseId) is { } known)
        {
            known.ExpiresAt = now + holder.ExpiresIn;
            return;
        }

        var hasEnded = _endTimesByLeaseId.Contains(holder.LeaseId) || LeaseIdText.IsReleased(holder.LeaseId);
        var isMessagePending = _hasPolled && holder.Since > now - MaxMessageDelay;
        if (hasEnded || isMessagePending)
            return;
        var acquisition = new LockEvent(LockEventType.Granted, info.Name.Value, now, GetForm(info, holder), holder.LeaseId, holder.Owner) { Inferred = true };
        if (_hasPolled)
        {
            StartLease(acquisition, holder.LeaseId, now + holder.ExpiresIn, EstimateAcquisitionTime(info.Name.Value, holder, now));
        }
        else
        {
            // The first poll can find leases that were acquired through the service before this instance started. Assume that all of them were,
            // so that a lease still counts as lost if its holder crashes.
            Track(new KnownLease(holder.LeaseId, acquisition) { ExpiresAt = now + holder.ExpiresIn, IsFromService = true, IsReported = false });
        }
    }

    /// <summary>
    /// Returns the time at which a lease that a poll found was acquired. <see cref="LockHolder.Since"/> includes the wait and uses the holder's clock, so
    /// the result is limited to the period since the previous poll and the lock's last release.
    /// </summary>
    private DateTimeOffset EstimateAcquisitionTime(string name, LockHolder holder, DateTimeOffset now)
    {
        var earliest = _previousPollStartedAt - MaxMessageDelay;
        if (_lastEndTimesByName.TryFind(name, out var endedAt) && endedAt > earliest)
            earliest = endedAt.Value;

        var since = holder.Since ?? now;
        return since > earliest ? since : earliest;
    }

    private void StartLease(LockEvent acquisition, string id, DateTimeOffset? expires, DateTimeOffset acquiredAt)
    {
        var lease = new KnownLease(id, acquisition) { ExpiresAt = expires };
        var previousLeases = acquisition.IsExclusive ? leases.GetByName(acquisition.Name) : [];

        // Messages can arrive out of order. If a newer lease is already known, this lease is the outdated one.
        if (Array.Exists(previousLeases, other => other.Token > acquisition.Token))
        {
            output.Publish(acquisition);
            lossDetector.RecordMissing(lease);
            return;
        }

        foreach (var other in previousLeases)
            EndUnreported(other, acquisition.At);

        var reportedEvent = IsHandoff(acquisition) ? acquisition with { Type = LockEventType.HandedOff } : acquisition;
        Track(lease);
        output.Publish(reportedEvent with { At = acquiredAt });
    }

    /// <summary>Determines whether a previous lease of the lock ended while the caller was waiting.</summary>
    private bool IsHandoff(LockEvent acquisition)
    {
        var waitedSince = acquisition.At - TimeSpan.FromSeconds(acquisition.Waited ?? 0);
        var mayHaveWaited = acquisition.Waited is null or > 0;
        return mayHaveWaited && _lastEndTimesByName.TryFind(acquisition.Name, out var endedAt) && endedAt >= waitedSince;
    }

    private void Track(KnownLease lease)
    {
        if (leases.Count >= MaxTrackedLeases)
            Reset();
        leases.Add(lease);
    }

    /// <summary>Reports the end of a lease for which no message was received.</summary>
    private void EndUnreported(KnownLease known, DateTimeOffset now)
    {
        MarkEnded(known.Id, known.Name, now);
        lossDetector.RecordMissing(known);
        var type = HasExpired(known, now) ? LockEventType.Expired : LockEventType.Ended;
        var end = new LockEvent(type, known.Name, now, known.Form, known.Id, known.Owner, known.Token) { Inferred = true };

        // Only a detached lease can be released through the service, which sends a message.
        if (LeaseKind.IsDetached(known.Id))
            output.Delay(end);
        else
            output.Publish(end);
    }

    private bool HasExpired(KnownLease known, DateTimeOffset now)
    {
        // An application releases its lease without a message, so an expiration is likely only if a poll found the lease shortly before it.
        var wasAcquiredThroughService = known.Token is not null;
        var wasFoundNearExpiration = known.ExpiresAt - _previousPollStartedAt <= MaxUnobservedTime;
        return known.ExpiresAt <= now && (wasAcquiredThroughService || wasFoundNearExpiration);
    }

    /// <summary>Marks the leases of a force-released lock as ended, and reports the forced release.</summary>
    private void ApplyForcedRelease(LockEvent forced)
    {
        foreach (var known in leases.GetByName(forced.Name))
        {
            // The next holder might have been reported already. If either fencing token is unknown, the comparison is false.
            var isAcquiredLater = known.Token > forced.Token;
            if (isAcquiredLater)
                continue;
            MarkEnded(known.Id, known.Name, forced.At);
            lossDetector.RecordMissing(known);
        }

        _lastEndTimesByName.Set(forced.Name, forced.At);
        var isReplaced = output.TryReplace(forced, inferred => inferred.Token is null || inferred.Token < forced.Token);
        if (!isReplaced)
            output.Publish(forced);
    }

    private void MarkEnded(string id, string name, DateTimeOffset now)
    {
        _endTimesByLeaseId.Set(id, now);
        _lastEndTimesByName.Set(name, now);
        leases.Remove(id);
    }

    private void Reset()
    {
        leases.Clear();
        _hasPolled = false;
    }

    private void RotateCaches(DateTimeOffset now)
    {
        _endTimesByLeaseId.Rotate(now);
        _lastEndTimesByName.Rotate(now);
    }

    private static DateTimeOffset? GetExpiration(LockEvent acquisition) =>
        acquisition.ExpiresIn is { } seconds ? acquisition.At + TimeSpan.FromSeconds(seconds) : null;

    private static LockForm GetForm(LockInfo info, LockHolder holder) => (info.Type, holder.Mode) switch
    {
        (LockType.Semaphore, _) => LockForm.Semaphore,
        (LockType.ReadWrite, LockMode.Read) => LockForm.Read,
        (LockType.ReadWrite, _) => LockForm.Write,
        (LockType.Election, _) => LockForm.Election,
        _ => LockForm.Mutex,
    };
}
