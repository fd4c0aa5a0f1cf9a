using System.Globalization;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Replicas;

/// <summary>
/// Waits until enough replicas have a grant. <c>WAIT</c> blocks its connection, so this class has its own. <c>WAIT</c>
/// concerns the last write of the connection, so each round makes a small write first. One round serves all grants that
/// were queued when it started.
/// </summary>
internal sealed class ReplicaAcks(int replicas, TimeSpan patience, ScriptRunner runner, TimeSpan operationDeadline) : IAsyncDisposable, IDisposable
{
    private const int MostGrants = 256;

    private static readonly RedisScript Confirm = RedisScript.Load("Replicas/confirm.lua");
    private static readonly RedisValue KeyTtl = LeaseClock.Milliseconds(TimeSpan.FromMinutes(1));

    private readonly long _milliseconds = LeaseClock.Milliseconds(patience);
    private readonly Lock _gate = new();
    private readonly Queue<PendingGrant> _waiting = new();
    private bool _running;

    /// <summary>Completes when enough replicas have the grant of this lease.</summary>
    /// <exception cref="StoreFailure">Too few replicas have it, or this is unknown. The caller must give the grant back.</exception>
    public Task WaitAsync(string lockKey, string leaseId)
    {
        var grant = new PendingGrant(lockKey, leaseId);
        lock (_gate)
        {
            _waiting.Enqueue(grant);
            if (_running)
                return grant.Task;
            _running = true;
        }

        _ = RunAsync();
        return grant.Task;
    }

    public void Dispose() => runner.Connection.Dispose();

    public ValueTask DisposeAsync() => runner.Connection.DisposeAsync();

    private async Task RunAsync()
    {
        var round = new List<PendingGrant>();
        while (TakeNext(round))
        {
            try
            {
                Tell(round, await RoundAsync(round).ConfigureAwait(false));
            }
            catch (Exception error)
            {
                // This also catches unexpected exceptions, because the callers are the only ones who can be informed.
                // Grants that were queued in the meantime fail too, because they have waited as long and would otherwise
                // wait as long again.
                lock (_gate)
                    Take(round, int.MaxValue);
                Fail(round, ServerErrors.ToFailure(error));
            }

            round.Clear();
        }
    }

    private bool TakeNext(List<PendingGrant> round)
    {
        lock (_gate)
        {
            Take(round, MostGrants);
            return _running = round.Count > 0;
        }
    }

    private void Take(List<PendingGrant> round, int most)
    {
        while (round.Count < most && _waiting.TryDequeue(out var grant))
            round.Add(grant);
    }

    private async Task<Answer> RoundAsync(List<PendingGrant> round)
    {
        RedisKey[] keys = [runner.Keys.Acks, .. round.Select(grant => (RedisKey)grant.LockKey)];
        RedisValue[] arguments = [KeyTtl, .. round.Select(grant => (RedisValue)grant.LeaseId)];
        var deadline = runner.Clock.Now + operationDeadline;
        while (true)
        {
            try
            {
                var answer = await runner.RunAsync((Acks: this, keys, arguments, deadline), static (multiplexer, call) => call.Acks.SendAsync(multiplexer, call.keys, call.arguments, call.deadline), deadline, Confirm).ConfigureAwait(false);
                if (answer.IsOfOneConnection)
                    return answer;
            }
            catch (StoreFailure failure) when (failure.MayHaveRun && runner.Clock.Now < deadline)
            {
                // Repeating the call does no harm.
            }
        }
    }

    private async Task<Answer> SendAsync(IConnectionMultiplexer multiplexer, RedisKey[] keys, RedisValue[] arguments, TimeSpan deadline)
    {
        var database = multiplexer.GetDatabase();
        try
        {
            return await SendAsync(database, () => database.ScriptEvaluateAsync(Confirm.Hash, keys, arguments, ScriptRunner.OnPrimary), deadline).ConfigureAwait(false);
        }
        catch (RedisServerException error) when (ServerErrors.IsUnknownScript(error))
        {
            return await SendAsync(database, () => database.ExecuteAsync("EVAL", ScriptRunner.Eval(Confirm, keys, arguments), ScriptRunner.OnPrimary), deadline).ConfigureAwait(false);
        }
    }

    // All commands are sent together. If the client reconnects between the write and WAIT, the new connection has no
    // write to wait for, and Redis would answer at once with the number of its replicas. The connection's id is therefore
    // read before and after.
    private async Task<Answer> SendAsync(IDatabase database, Func<Task<RedisResult>> confirm, TimeSpan deadline)
    {
        var before = database.ExecuteAsync("CLIENT", (object[])["ID"], ScriptRunner.OnPrimary);
        var confirmed = confirm();
        var acknowledged = database.ExecuteAsync("WAIT", (object[])[replicas, _milliseconds], ScriptRunner.OnPrimary);
        var after = database.ExecuteAsync("CLIENT", (object[])["ID"], ScriptRunner.OnPrimary);
        var answers = await runner.AnswerAsync(Task.WhenAll(confirmed, acknowledged, before, after), deadline).ConfigureAwait(false);
        return new Answer((string)answers[0]!, (int)answers[1], (long)answers[2] == (long)answers[3]);
    }

    private void Tell(List<PendingGrant> round, Answer answer)
    {
        var tooFew = answer.Replicas < replicas
            ? Refusal(string.Create(CultureInfo.InvariantCulture, $"only {answer.Replicas} of {replicas} replicas acknowledged it within {_milliseconds} ms"))
            : null;
        for (var index = 0; index < round.Count; index++)
        {
            if (answer.Held[index] != '1')
                round[index].SetException(Refusal("the server whose replicas were asked does not know the lease"));
            else if (tooFew is not null)
                round[index].SetException(tooFew);
            else
                round[index].SetResult();
        }
    }

    private static void Fail(List<PendingGrant> round, StoreFailure failure)
    {
        var refusal = Refusal("it is unknown whether replicas have acknowledged it: " + failure.Message, failure);
        foreach (var grant in round)
            grant.SetException(refusal);
    }

    private static StoreFailure Refusal(string why, StoreFailure? failure = null) =>
        new($"it was granted, but released again, because {why}", mayHaveRun: true, failure) { OfLock = $"was granted, but released again, because {why}", IsLasting = failure?.IsLasting ?? true };

    private sealed class PendingGrant(string lockKey, string leaseId) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string LockKey => lockKey;

        public string LeaseId => leaseId;
    }

    /// <param name="Held">A '1' for each lease that the server knows.</param>
    /// <param name="Replicas">The number of replicas that have these leases and everything before them.</param>
    /// <param name="IsOfOneConnection">Whether the leases were checked on the same connection that waited for replicas.</param>
    private sealed record Answer(string Held, int Replicas, bool IsOfOneConnection);
}
