using RedisLocking.Contention;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.Model;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Sends the calls of one process over its network to the model. Continuations run at once, on the thread of the simulation.</summary>
internal sealed class SimulatedStore : ILockStore
{
    private readonly Run _run;
    private readonly Process _process;

    public SimulatedStore(Run run, Process process)
    {
        (_run, _process) = (run, process);
        Acquires = new CallQueue(this, "acquire", mayRepeat: false, (id, terms, mark) => Lock.Acquire(id, terms.Milliseconds, terms.Tokens, joins: mark == '?'));
        Releases = new CallQueue(this, "release", mayRepeat: true, (id, _, _) => Lock.Release(id));
        Renewals = new CallQueue(this, "renew", mayRepeat: true, (id, terms, _) => Lock.Renew(id, terms.Milliseconds));
        Stays = process.Wake.IsOlder ? null : new CallQueue(this, "stay", mayRepeat: true, (id, _, mark) => Lock.Stay(id, echoes: mark == '!'));
    }

    public TimeSpan OperationDeadline => _run.Scenario.OperationDeadline;

    public bool WasReached => true;

    public bool KeepsUnansweredGrants => true;

    public ICallQueue Acquires { get; }

    public ICallQueue Releases { get; }

    public ICallQueue Renewals { get; }

    public ICallQueue? Stays { get; }

    private LockModel Lock => _run.Server.Lock.CalledBy(_process.Wake.IsOlder);

    public Task<AskReply> AskAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, bool joins, TimeSpan deadline, bool inFront = false) =>
        CallAsync(joins ? "join" : "ask", leaseId, deadline, mayRepeat: !joins, id => Lock.Ask(id, LeaseClock.Milliseconds(ttl), tokens, joins, inFront), AnyError);

    public Task<ExtendReply> ExtendAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, TimeSpan deadline) =>
        CallAsync("extend", leaseId, deadline, mayRepeat: true, id => ExtendReply.From(Lock.Extend(id, LeaseClock.Milliseconds(ttl), tokens)), AnyError);

    public Task<bool> LeaveAsync(LockKeys keys, string leaseId) =>
        CallAsync("leave", leaseId, _run.Now + OperationDeadline, mayRepeat: true, id => Lock.Leave(id) == 1, failure => failure);

    public Task<bool> LeaveAtAsync(LockKeys keys, string leaseId, MinHoldEnd end)
    {
        var left = end.MostLeftAt(_run.Now);
        return CallAsync($"leave in {left} ms", leaseId, _run.Now + OperationDeadline, mayRepeat: true, id => Lock.LeaveAt(id, left) == 1, failure => failure);
    }

    // The seam allows other exceptions than its own, for example for an answer that has an unexpected form.
    private Exception AnyError(StoreFailure failure) => failure.MayHaveRun && _run.Dice.Chance(0.2) ? new IOException(failure.Message) : failure;

    private Task<TReply> CallAsync<TReply>(string name, string leaseId, TimeSpan deadline, bool mayRepeat, Func<string, TReply> script, Func<StoreFailure, Exception> toError)
    {
        var id = _process.ShortId(leaseId);
        var answer = new TaskCompletionSource<TReply>();
        _process.Network.Call((name, id), deadline, mayRepeat, () => script(id), answer.SetResult, failure => answer.SetException(toError(failure)));
        return answer.Task;
    }

    private sealed class CallQueue(SimulatedStore store, string name, bool mayRepeat, Func<string, BatchedTerms, char, long> script) : ICallQueue
    {
        public void Send(BatchedCall call)
        {
            call.Deadline = store._run.Now + store.OperationDeadline;

            // A call may wait for a batch, and its arguments are read only then.
            if (store._run.Dice.Chance(0.2))
                store._process.After(store._run.Dice.UpTo(store._run.Scenario.Latency), () => SendNow(call));
            else
                SendNow(call);
        }

        public TimeSpan SentAt(BatchedCall call) => call.Deadline - store.OperationDeadline;

        private void SendNow(BatchedCall call)
        {
            var (id, terms, mark) = (store._process.ShortId(call.Id), call.Terms, call.Argument[^1]);
            call.OnSending(store._run.Now);
            store._process.Network.Call((name, id), call.Deadline, mayRepeat, () => script(id, terms, mark), call.OnReply, call.OnFailure);
        }
    }
}
