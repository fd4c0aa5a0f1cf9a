using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.Store;
using RedisLocking.Simulation.Tests.World;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>
/// Checks that the main lock doesn't stay available for long while a running process is in its queue. Other processes can pause, crash, or run an
/// older version, but the network and Redis must work. If there are no faults, waiting workers must also acquire the available capacity.
/// </summary>
internal sealed class IdleLockChecker(Run run)
{
    private static readonly string LockKey = Request.GetKey(Request.MainLock);
    private static readonly string QueueKey = LockKey + LockKeys.QueueSuffix;

    private readonly TimeSpan?[] _idleSince = new TimeSpan?[run.Processes.Length];
    private readonly HashSet<string> _overtakenWithoutAlert = [];
    private string[] _queuedIds = [];
    private TimeSpan? _unusedSince;
    private int _tenureCount;

    private Scenario Scenario => run.Scenario;

    public void Check()
    {
        if (Scenario.HasWorkingNetwork && !Scenario.IsQuorum)
            CheckQueue();
        if (Scenario is { HasFaults: false, HasAllOf: false, Load: not Load.Herd })
            CheckCapacityIsUsed();
    }

    private static List<string> GetHoldersInRedis(Server server) =>
        [.. server.Keys[LockKey]?.Holders.Where(holder => holder.ExpiresAt > server.Keys.Now).Select(holder => holder.Id) ?? []];

    private void CheckQueue()
    {
        var queued = run.Servers[0].Keys[QueueKey]?.Members ?? [];
        TrackJoinAtHead([.. queued.Select(entry => entry.Name)]);
        var hasCapacity = queued is [var head, ..] && HasCapacityFor(head.Name);
        var maxIdleTime = GetMaxIdleTime();
        foreach (var (index, process) in run.Processes.Index())
        {
            var isRunning = process is { HasExited: false, IsPaused: false };
            var isIdle = hasCapacity && isRunning && !IsAwaitingAnnouncedExpiration(process) && IsWaiting(process, queued);
            if (isIdle)
                _idleSince[index] ??= run.Now;
            else
                _idleSince[index] = null;

            if (run.Now - _idleSince[index] > maxIdleTime)
            {
                throw new InvariantViolationException(
                    "an unresponsive waiter delays others by one handoff window: "
                    + $"{process.Name} is still waiting, and the lock has been available since {_idleSince[index]?.TotalMilliseconds:0} ms");
            }
        }
    }

    private TimeSpan GetMaxIdleTime()
    {
        // After a pause, a call can time out and be retried one interval later. A keep-alive and a poll follow.
        var maxIdleTime = (2 * WaitTimes.PollInterval) + (6 * Scenario.Latency) + TimeSpan.FromMilliseconds(30);

        // A process of an older version doesn't notify waiters when it replaces its handoff window with a shorter TTL.
        if (Scenario.Ttl < WaitTimes.HandoffWindow && Array.Exists(run.Processes, process => process.IsOlderVersion))
            maxIdleTime += WaitTimes.HandoffWindow - Scenario.Ttl;
        return maxIdleTime;
    }

    private bool HasCapacityFor(string waiterId)
    {
        var holders = GetHoldersInRedis(run.Servers[0]);
        var areAllReaders = SimulatedLeaseId.IsReader(waiterId) && holders.TrueForAll(SimulatedLeaseId.IsReader);
        return holders.Count < (Scenario.Permits ?? 1) || areAllReaders;
    }

    private bool IsWaiting(Process process, Member[] queued) =>
        Array.Exists(queued, entry => run.GetProcess(entry.Name) == process && !_overtakenWithoutAlert.Contains(entry.Name))
        && run.Checks.OpenAttempts.Exists(attempt => attempt.Process == process && attempt.Request.Names is [Request.MainLock]);

    // A message announces the start of a handoff window or a MinHold, so a process that reads it after a pause waits for that long again.
    private bool IsAwaitingAnnouncedExpiration(Process process) =>
        process.Messages.Exists(message => run.Now < message.ArrivedAt + GetAnnouncedDelay(message.Text));

    private static TimeSpan GetAnnouncedDelay(string message) => message.Split(' ') switch
    {
        ["alert", _] => WaitTimes.HandoffWindow,
        ["ends", var milliseconds, _] => TimeSpan.FromMilliseconds(int.Parse(milliseconds)),
        _ => TimeSpan.Zero,
    };

    // An older process that joins at the head of the queue sends no alert, so the previous head detects it only at its next keep-alive.
    private void TrackJoinAtHead(string[] queued)
    {
        if (queued is [var head, var overtaken, ..] && !_queuedIds.Contains(head) && run.GetProcess(head).IsOlderVersion)
            _overtakenWithoutAlert.Add(overtaken);
        _queuedIds = queued;
    }

    private void CheckCapacityIsUsed()
    {
        var holders = run.Checks.OpenTenures;
        var waiters = run.Checks.OpenAttempts;

        // Allow time for a release, its message, a poll, and two token requests, and the same again for a waiter that left in the meantime.
        var maxUnusedTime = (24 * Scenario.Latency) + (2 * WaitTimes.PollInterval);
        if (run.Now - _unusedSince > maxUnusedTime)
        {
            throw new InvariantViolationException(
                $"available capacity is used: {waiters.Count} workers have waited, with only {holders.Count} holders, "
                + $"since {_unusedSince?.TotalMilliseconds:0} ms");
        }

        var areAllReaders = holders.TrueForAll(tenure => tenure.Reads) && waiters.TrueForAll(attempt => attempt.Request.Reads);
        var hasCapacity = holders.Count < (Scenario.Permits ?? 1) || areAllReaders;
        var isUnused = waiters.Count > 0 && hasCapacity && !IsHeldForMinHold();
        var hasNewHolder = _tenureCount != run.Checks.Tenures.Count;
        if (!isUnused)
            _unusedSince = null;
        else if (_unusedSince is null || hasNewHolder)
            _unusedSince = run.Now;
        _tenureCount = run.Checks.Tenures.Count;
    }

    private bool IsHeldForMinHold() => Scenario.MinHold is not null && run.Servers.SelectMany(GetHoldersInRedis).Any(LeaseIdText.IsReleased);
}
