using RedisLocking.Leases;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Checks the promises that span processes. A holder whose key was evicted is excused until its TTL has passed.</summary>
internal sealed class Referee(Run run)
{
    private readonly HashSet<long> _tokens = [];
    private readonly Dictionary<Process, Arrival> _arrivals = [];
    private long _lastOfWriter;
    private TimeSpan _usedAt;
    private bool _hadRoom;

    /// <summary>The greatest token that a worker has got.</summary>
    public long LastToken { get; private set; }

    public MinHoldWatch MinHolds { get; } = new(run);

    public Arrival OnWaiting(Worker worker, LeaseTerms terms)
    {
        var last = _arrivals.GetValueOrDefault(worker.Process);
        var number = (last?.Number ?? 0) + 1;
        return _arrivals[worker.Process] = new Arrival(number, last is not null && (last.Reads, last.Terms) == (worker.Reads, terms) ? last.FirstAlike : number, worker.Reads, terms);
    }

    /// <param name="worker">The new holder.</param>
    /// <param name="tokenBefore">The last token when it requested the lock. Grants to readers or of a semaphore that overlap have no order.</param>
    public void OnGranted(Worker worker, long tokenBefore)
    {
        if (worker.Lease!.Hold.IsOver)
            throw new BrokenPromiseException($"one holder: {worker.Name} got a lease that had already ended");
        var token = worker.Lease.FencingToken.Value;
        if (!_tokens.Add(token))
            throw new BrokenPromiseException($"tokens rise: {worker.Name} got {token}, which another lease has had");
        var least = run.Scenario.Permits > 1 ? tokenBefore : worker.Reads ? Math.Max(tokenBefore, _lastOfWriter) : LastToken;
        if (token < least && run.Server.EvictedAt(IdOf(worker)) is null)
            throw new BrokenPromiseException($"tokens rise: {worker.Name} got {token} after {least}");
        LastToken = Math.Max(LastToken, token);
        if (!worker.Reads)
            _lastOfWriter = Math.Max(_lastOfWriter, token);
        _usedAt = run.Now;
        CheckOrder(worker);
    }

    public void CheckHolders()
    {
        var (holders, readers) = (0, 0);
        foreach (var worker in run.Workers)
        {
            if (worker.Lease is { } lease && Believes(worker.Process, lease) && !IsExcused(worker, lease))
            {
                CheckAgainstRedis(worker, lease);
                holders++;
                readers += worker.Reads ? 1 : 0;
            }
        }

        if (holders > (run.Scenario.Permits ?? 1) && holders > readers)
            throw new BrokenPromiseException($"one holder: {holders} workers believe that they have the lock");
        MinHolds.Check();
        if (!run.Scenario.HasFaults)
            CheckRoomIsUsed();
    }

    /// <summary>Called when the last late packet has arrived and was swept. A long TTL has not passed yet.</summary>
    public void CheckNothingIsLeft()
    {
        var ids = run.Server.Lock.Holders.Select(holder => holder.Id).Concat(run.Server.Lock.Waiters);
        if (ids.FirstOrDefault(id => !run.ProcessOf(id).HasCrashed && !Server.IsReleased(id)) is { } left)
            throw new BrokenPromiseException($"nothing is left: Redis still has {left}");
        foreach (var process in run.Processes)
        {
            if (process is { HasCrashed: false, Leftover: { } leftover })
                throw new BrokenPromiseException($"nothing is left: {process.Name} still has {leftover}");
        }
    }

    public void CheckSweepsHaveEnded()
    {
        if (Array.Find(run.Processes, process => process is { HasCrashed: false, IsSweeping: true }) is { } sweeping)
            throw new BrokenPromiseException($"nothing is left: {sweeping.Name} still sweeps an id");
    }

    // A running holder may only watch its token, so the engine must tell it. A paused one can only look at the clock when it wakes.
    private static bool Believes(Process process, RedisLease lease) => !process.HasCrashed && lease.IsHeld && !(process.IsPaused && lease.Hold.IsOver);

    private static string IdOf(Worker worker) => worker.Process.ShortId(worker.Lease!.Hold.Id);

    // The simulated network does not keep the order of calls, so only neighbors that ask for the same are compared.
    private void CheckOrder(Worker worker)
    {
        if (worker.Arrival is not { } own || run.Scenario.LocalPassBudget == TimeSpan.Zero)
            return;
        if (Array.Find(run.Workers, other => other.Process == worker.Process && other.IsWaiting && other.Arrival?.Number is { } number && number >= own.FirstAlike && number < own.Number) is { } earlier)
            throw new BrokenPromiseException($"waiters are served in their order: {worker.Name} has overtaken {earlier.Name}");
    }

    private void CheckRoomIsUsed()
    {
        // The time since the last step belongs to the state before this one.
        if (!_hadRoom)
            _usedAt = run.Now;
        var (holders, waiters) = (run.Workers.Count(worker => worker.Lease is not null), run.Workers.Count(worker => worker.IsWaiting));
        var hasRoom = holders < (run.Scenario.Permits ?? 1) || run.Workers.All(worker => worker.Reads || (worker.Lease is null && !worker.IsWaiting));

        // A release, its message, an ask and two calls for tokens, and again for a waiter that has left in between.
        _hadRoom = waiters > 0 && hasRoom && !run.Server.Lock.Holders.Any(holder => Server.IsReleased(holder.Id));
        if (run.Now - _usedAt > (24 * run.Scenario.Latency) + (2 * WaitTimes.AskEvery))
            throw new BrokenPromiseException($"room is used: {waiters} workers have waited beside {holders} holders since {_usedAt.TotalMilliseconds:0} ms");
    }

    private bool IsExcused(Worker worker, RedisLease lease) => run.Now < run.Server.EvictedAt(IdOf(worker)) + lease.Hold.Ttl;

    // This does not wait for a second holder: the network could fail now, and one would come.
    private void CheckAgainstRedis(Worker worker, RedisLease lease)
    {
        if (run.Server.EndOf(IdOf(worker)) is not { } ends)
            throw new BrokenPromiseException($"a holder is told before the next can start: {worker.Name} was not told that Redis no longer has its lease");
        if (ends <= lease.Hold.Until)
            throw new BrokenPromiseException($"a holder is told before the next can start: {worker.Name} relies on its lease until {lease.Hold.Until.TotalMilliseconds:0} ms, and Redis keeps it until {ends.TotalMilliseconds:0} ms");
    }
}

/// <param name="Number">Counts the requests of a process that have a wait.</param>
/// <param name="FirstAlike">The first number since which all of them asked for the same.</param>
/// <param name="Reads">Whether it is a reader's.</param>
/// <param name="Terms">Its lease settings.</param>
internal sealed record Arrival(int Number, int FirstAlike, bool Reads, LeaseTerms Terms);
