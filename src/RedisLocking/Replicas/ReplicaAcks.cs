using System.Globalization;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Replicas;

/// <summary>
/// Waits until enough replicas have a grant. <c>WAIT</c> blocks its connection, so this class has its own client. <c>WAIT</c>
/// concerns the last write of the connection, so each round makes a small write first. Each primary has its own rounds.
/// </summary>
internal sealed class ReplicaAcks : IAsyncDisposable, IDisposable
{
    private const int MostGrants = 256;
    private const CommandFlags OnThisPrimary = ScriptRunner.OnPrimary | CommandFlags.NoRedirect;

    private static readonly RedisScript Confirm = RedisScript.Load("Replicas/confirm.lua");
    private static readonly RedisValue KeyTtl = LeaseClock.Milliseconds(TimeSpan.FromMinutes(1));

    private readonly int _replicas;
    private readonly long _milliseconds;
    private readonly TimeSpan _timeout;
    private readonly ScriptRunner _runner;
    private readonly Rounds<PendingGrant, Answer?> _rounds;

    public ReplicaAcks(int replicas, TimeSpan patience, ScriptRunner runner, TimeSpan operationDeadline)
    {
        _replicas = replicas;
        _milliseconds = LeaseClock.Milliseconds(patience);
        _runner = runner;
        _rounds = new(MostGrants, Send);

        // A grant may have to wait for the WAIT of the round before its own.
        _timeout = patience + operationDeadline;
    }

    public ScriptRunner Runner => _runner;

    /// <summary>Completes when enough replicas have the grant of this lease.</summary>
    /// <exception cref="StoreFailure">Too few replicas have it, or this is unknown. The caller must give the grant back.</exception>
    public async Task WaitAsync(string lockKey, string leaseId)
    {
        var answer = await AskAsync(new PendingGrant(lockKey, leaseId, _runner.Clock.Now + _timeout)).ConfigureAwait(false);
        if (!answer.IsHeld)
            throw Refusal("the server whose replicas were asked does not know the lease");
        if (answer.Replicas < _replicas)
            throw Refusal(string.Create(CultureInfo.InvariantCulture, $"only {answer.Replicas} of {_replicas} replicas acknowledged it within {_milliseconds} ms"));
    }

    public void Dispose() => _runner.Connection.Dispose();

    public ValueTask DisposeAsync() => _runner.Connection.DisposeAsync();

    private async Task<Answer> AskAsync(PendingGrant grant)
    {
        while (true)
        {
            try
            {
                if (await _runner.RunAsync(grant, JoinAsync, grant.Deadline, Confirm).ConfigureAwait(false) is { } answer)
                    return answer;
            }
            catch (StoreFailure failure)
            {
                // Repeating the call does no harm.
                if (!failure.MayHaveRun || _runner.Clock.Now >= grant.Deadline - ScriptRunner.TooShort)
                    throw Refusal("it is unknown whether replicas have acknowledged it: " + failure.Message, failure);
            }
        }
    }

    private async Task<Answer?> JoinAsync(IConnectionMultiplexer client, PendingGrant grant)
    {
        var primary = await _runner.AnswerAsync(PrimaryOf.KeyAsync(client, grant.LockKey), grant.Deadline).ConfigureAwait(false);
        try
        {
            return await _runner.AnswerAsync(_rounds.JoinAsync(primary, grant), grant.Deadline).ConfigureAwait(false);
        }
        catch (RedisServerException error) when (ServerErrors.IsUnknownScript(error))
        {
            return await _runner.AnswerAsync(_rounds.JoinAsync(primary, grant with { SendsScript = true }), grant.Deadline).ConfigureAwait(false);
        }
    }

    // All commands are sent together: one script for each hash slot, and then WAIT.
    private IEnumerable<Task<Answer?>> Send(IServer primary, List<PendingGrant> round)
    {
        var sockets = SocketsOf(primary);
        var confirmations = new Dictionary<PendingGrant, (Task<string?> Held, int Index)>(ReferenceEqualityComparer.Instance);
        foreach (var slot in round.GroupBy(SharedTagOf, StringComparer.Ordinal))
        {
            var held = ConfirmAsync(primary, _runner.Keys.Acks(slot.Key), [.. slot]);
            foreach (var (index, grant) in slot.Index())
                confirmations[grant] = (held, index);
        }

        var replicas = CountReplicasAsync(primary, sockets);
        return round.Select(grant => _runner.AnswerAsync(AnswerAsync(confirmations[grant].Held, confirmations[grant].Index, replicas), grant.Deadline));
    }

    /// <summary>Grants with the same result can share a script call. Null if the server has no hash slots.</summary>
    private string? SharedTagOf(PendingGrant grant) => _runner.Connection.Cluster switch
    {
        { NeedsEqualTags: true } => HashSlot.TagIn(grant.LockKey),
        { IsKnownToBeCluster: true } => HashSlot.TagOf(HashSlot.OfKey(grant.LockKey)),
        _ => null,
    };

    /// <summary>A '1' for each lease that the server knows. Null if the client may have sent the script to another primary.</summary>
    private static async Task<string?> ConfirmAsync(IServer primary, RedisKey written, PendingGrant[] grants)
    {
        RedisKey[] keys = [written, .. grants.Select(grant => (RedisKey)grant.LockKey)];
        RedisValue[] arguments = [KeyTtl, .. grants.Select(grant => (RedisValue)grant.LeaseId)];
        var database = primary.Multiplexer.GetDatabase();
        var held = Array.Exists(grants, grant => grant.SendsScript)
            ? database.ExecuteAsync("EVAL", ScriptRunner.Eval(Confirm, keys, arguments), OnThisPrimary)
            : database.ScriptEvaluateAsync(Confirm.Hash, keys, arguments, OnThisPrimary);
        var reached = PrimaryOf.KeyAsync(primary.Multiplexer, keys[1]);
        await Task.WhenAll(held, reached).ConfigureAwait(false);
        return (await reached.ConfigureAwait(false)).EndPoint.Equals(primary.EndPoint) ? (string?)await held.ConfigureAwait(false) : null;
    }

    /// <summary>
    /// The number of replicas that have the writes of this round. Null if the client has reconnected since the first of them: a new
    /// connection has no write to wait for, and Redis would answer at once with the number of its replicas.
    /// </summary>
    private async Task<int?> CountReplicasAsync(IServer primary, long socketsBefore)
    {
        var replicas = (int)await primary.ExecuteAsync("WAIT", _replicas, _milliseconds).ConfigureAwait(false);
        return SocketsOf(primary) == socketsBefore ? replicas : null;
    }

    // The error of the script comes first, because it tells whether another server may take the call.
    private static async Task<Answer?> AnswerAsync(Task<string?> confirmed, int index, Task<int?> counted)
    {
        await ((Task)counted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await confirmed.ConfigureAwait(false) is { } held && await counted.ConfigureAwait(false) is { } replicas ? new Answer(held[index] == '1', replicas) : null;
    }

    // The client counts them itself. Some services refuse CLIENT ID.
    private static long SocketsOf(IServer server) => server.GetCounters().Interactive.SocketCount;

    private static StoreFailure Refusal(string why, StoreFailure? failure = null) =>
        new($"it was granted, but released again, because {why}", mayHaveRun: true, failure) { OfLock = $"was granted, but released again, because {why}", IsLasting = failure?.IsLasting ?? true };

    private sealed record PendingGrant(string LockKey, string LeaseId, TimeSpan Deadline, bool SendsScript = false);

    /// <param name="IsHeld">Whether the server knows the lease.</param>
    /// <param name="Replicas">The number of replicas that have the lease and everything before it.</param>
    private sealed record Answer(bool IsHeld, int Replicas);
}
