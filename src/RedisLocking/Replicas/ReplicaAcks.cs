using System.Globalization;
using RedisLocking.Availability;
using RedisLocking.Connections;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Replicas;

/// <summary>
/// Waits until enough replicas have acknowledged an acquisition. <c>WAIT</c> blocks its connection, so this class uses a dedicated client.
/// Acquisitions are confirmed in rounds. A round is a batch of acquisitions on one primary that share one <c>WAIT</c> command. <c>WAIT</c> applies
/// to the connection's last write, so each round makes a small write first.
/// </summary>
internal sealed class ReplicaAcks : IAsyncDisposable, IDisposable
{
    private const int MaxGrantsPerRound = 256;
    private const CommandFlags OnThisPrimary = ScriptRunner.OnPrimary | CommandFlags.NoRedirect;

    private static readonly ServerScript ConfirmScript = ServerScript.Load("Replicas/confirm.lua");
    private static readonly RedisValue KeyTtl = LeaseClock.ToMilliseconds(TimeSpan.FromMinutes(1));

    private readonly int _requiredReplicas;
    private readonly long _waitMilliseconds;
    private readonly TimeSpan _timeout;
    private readonly ScriptRunner _runner;

    // A null reply means that the round was inconclusive, because the client reconnected or used another primary. The request is then retried.
    private readonly RequestCoalescer<PendingGrant, Acknowledgment?> _rounds;

    public ReplicaAcks(int replicas, TimeSpan replicaTimeout, ScriptRunner runner, TimeSpan operationDeadline)
    {
        _requiredReplicas = replicas;
        _waitMilliseconds = LeaseClock.ToMilliseconds(replicaTimeout);
        _runner = runner;
        _rounds = new(MaxGrantsPerRound, SendRound);

        // An acquisition might have to wait for the WAIT command of the previous round.
        _timeout = replicaTimeout + operationDeadline;
    }

    public ScriptRunner Runner => _runner;

    /// <summary>Waits until enough replicas have acknowledged the specified lease.</summary>
    /// <exception cref="StoreFailure">Too few replicas acknowledged the lease, or the outcome is unknown. The caller must release the lock.</exception>
    public async Task WaitAsync(string lockKey, string leaseId)
    {
        var grant = new PendingGrant(lockKey, leaseId, _runner.Clock.Now + _timeout);
        var acknowledgment = await GetAcknowledgmentAsync(grant).ConfigureAwait(false);
        if (!acknowledgment.IsHeld)
            throw CreateFailure("the server whose replicas were checked does not have the lease");
        if (acknowledgment.Replicas < _requiredReplicas)
            throw CreateFailure(DescribeShortage(acknowledgment.Replicas));
    }

    /// <summary>
    /// Waits until enough replicas of a lock's primary acknowledge writes again, without holding the lock. Returns false if they don't before the
    /// deadline. As in any outage, only one of the waiting calls at a time probes the server.
    /// </summary>
    /// <param name="lockKey">The key of the lock.</param>
    /// <param name="deadline">The deadline.</param>
    /// <param name="isNeeded">Returns false to stop waiting.</param>
    public async Task<bool> WaitForReplicasAsync(string lockKey, TimeSpan deadline, Func<bool> isNeeded)
    {
        var call = new RedisCall(ConfirmScript, _ => [lockKey], deadline) { Priority = CallPriority.WaiterRetry, IsNeeded = isNeeded };
        var result = await _runner.TryRunAsync(call, new PendingGrant(lockKey, LeaseId: "", deadline), ProbeAsync).ConfigureAwait(false);

        // The next acquisition reports a permanent error.
        return result.Failure is null or { IsPermanent: true };
    }

    public void Dispose() => _runner.Connection.Dispose();

    public ValueTask DisposeAsync() => _runner.Connection.DisposeAsync();

    private async Task<Acknowledgment> GetAcknowledgmentAsync(PendingGrant grant)
    {
        while (true)
        {
            var call = new RedisCall(ConfirmScript, _ => [grant.LockKey], grant.Deadline);
            var result = await _runner.TryRunAsync(call, grant, JoinRoundAsync).ConfigureAwait(false);
            if (result.Failure is { } failure)
            {
                // The call is idempotent, so it's retried if its outcome is unknown and there's time left.
                if (!LostReplyRetry.CanRetry(failure, _runner.Clock, grant.Deadline))
                    throw CreateFailure("it is unknown whether replicas have acknowledged it: " + failure.Message, failure);
            }
            else if (result.GetReply() is { } acknowledgment)
            {
                return acknowledgment;
            }
        }
    }

    private async Task<int> ProbeAsync(IConnectionMultiplexer client, PendingGrant emptyGrant)
    {
        var acknowledgment = await JoinRoundAsync(client, emptyGrant).ConfigureAwait(false);
        var replicas = acknowledgment?.Replicas ?? 0;
        if (replicas < _requiredReplicas)
            throw new MissingReplicasException(DescribeShortage(replicas));
        return replicas;
    }

    private string DescribeShortage(int replicas) =>
        string.Create(CultureInfo.InvariantCulture, $"only {replicas} of {_requiredReplicas} {FailurePhrases.Unacknowledged} {_waitMilliseconds} ms");

    private async Task<Acknowledgment?> JoinRoundAsync(IConnectionMultiplexer client, PendingGrant grant)
    {
        var primary = await _runner.WaitForReplyAsync(PrimaryLookup.FindAsync(client, grant.LockKey), grant.Deadline).ConfigureAwait(false);
        return await _runner.WaitForReplyAsync(_rounds.JoinAsync(primary, grant), grant.Deadline).ConfigureAwait(false);
    }

    // All commands are pipelined: one script for each hash slot, followed by WAIT.
    private IEnumerable<Task<Acknowledgment?>> SendRound(IServer primary, List<PendingGrant> round)
    {
        var socketsBefore = GetSocketCount(primary);
        var confirmations = new Dictionary<PendingGrant, (Task<string?> HeldFlags, int Index)>(ReferenceEqualityComparer.Instance);
        foreach (var slotGrants in round.GroupBy(GetGroupTag, StringComparer.Ordinal))
        {
            var heldFlags = ConfirmAsync(primary, _runner.Keys.GetAcksKey(slotGrants.Key), [.. slotGrants]);
            foreach (var (index, grant) in slotGrants.Index())
                confirmations[grant] = (heldFlags, index);
        }

        var replicaCount = CountReplicasAsync(primary, socketsBefore);
        return round.Select(grant =>
        {
            var (heldFlags, index) = confirmations[grant];
            return _runner.WaitForReplyAsync(CombineAsync(heldFlags, index, replicaCount), grant.Deadline);
        });
    }

    /// <summary>Returns the hash tag by which acquisitions are grouped into script calls, or null if the server has no hash slots.</summary>
    private string? GetGroupTag(PendingGrant grant) => _runner.Connection.Cluster switch
    {
        { NeedsEqualTags: true } => HashSlot.ExtractTag(grant.LockKey),
        { IsKnownToBeCluster: true } => HashSlot.GetTag(HashSlot.FromKey(grant.LockKey)),
        _ => null,
    };

    /// <summary>
    /// Writes <paramref name="acksKey"/>, and returns one character per lease, which is '1' if the server has that lease. Returns null if the client
    /// might have sent the script to another primary.
    /// </summary>
    private static async Task<string?> ConfirmAsync(IServer primary, RedisKey acksKey, PendingGrant[] grants)
    {
        RedisKey[] keys = [acksKey, .. grants.Select(grant => (RedisKey)grant.LockKey)];
        RedisValue[] arguments = [KeyTtl, .. grants.Select(grant => (RedisValue)grant.LeaseId)];

        // Always send the script's text. A retry after NOSCRIPT would follow the round's WAIT, which would then not cover the write.
        var scriptCall = primary.Multiplexer.GetDatabase().ExecuteAsync("EVAL", ScriptRunner.GetEvalArguments(ConfirmScript, keys, arguments), OnThisPrimary);
        var firstLockKey = keys[1];
        var primaryLookup = PrimaryLookup.FindAsync(primary.Multiplexer, firstLockKey);
        await Task.WhenAll(scriptCall, primaryLookup).ConfigureAwait(false);
        var reachedServer = await primaryLookup.ConfigureAwait(false);
        if (!reachedServer.EndPoint.Equals(primary.EndPoint))
            return null;
        return (string?)await scriptCall.ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the number of replicas that have this round's writes. Returns null if the client has reconnected since the first write, because a new
    /// connection has no write to wait for, and Redis would immediately return its total number of replicas.
    /// </summary>
    private async Task<int?> CountReplicasAsync(IServer primary, long socketsBefore)
    {
        var replicas = (int)await primary.ExecuteAsync("WAIT", _requiredReplicas, _waitMilliseconds).ConfigureAwait(false);
        return GetSocketCount(primary) == socketsBefore ? replicas : null;
    }

    // The script's error takes precedence, because it indicates whether the call can be retried on another server.
    private static async Task<Acknowledgment?> CombineAsync(Task<string?> heldFlagsTask, int index, Task<int?> replicaCountTask)
    {
        await ((Task)replicaCountTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var heldFlags = await heldFlagsTask.ConfigureAwait(false);
        if (heldFlags is null)
            return null;

        var replicaCount = await replicaCountTask.ConfigureAwait(false);
        if (replicaCount is null)
            return null;
        return new Acknowledgment(IsHeld: heldFlags[index] == '1', replicaCount.Value);
    }

    // Use the client's socket counter, because some managed services reject CLIENT ID.
    private static long GetSocketCount(IServer server) => server.GetCounters().Interactive.SocketCount;

    private static StoreFailure CreateFailure(string reason, StoreFailure? failure = null) =>
        new($"it was granted, but released again, because {reason}", mayHaveRun: true, failure)
        {
            LockProblem = $"was granted, but released again, because {reason}",
            LacksReplicas = failure is null,
            IsPermanent = failure is { IsPermanent: true },
            MayBeLocal = failure is { MayBeLocal: true },
        };

    /// <summary>Represents a lock that the primary has granted, and that replicas must still acknowledge.</summary>
    private sealed record PendingGrant(string LockKey, string LeaseId, TimeSpan Deadline);

    /// <summary>Represents the replication state of a lease on one primary.</summary>
    /// <param name="IsHeld">Whether the server has the lease.</param>
    /// <param name="Replicas">The number of replicas that have the lease and all previous writes.</param>
    private sealed record Acknowledgment(bool IsHeld, int Replicas);
}
