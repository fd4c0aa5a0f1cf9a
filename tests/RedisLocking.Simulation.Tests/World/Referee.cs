using RedisLocking.Leases;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Checks the promises that span processes. A holder whose key was evicted is excused until its TTL has passed.</summary>
internal sealed class Referee(Run run)
{
    private readonly HashSet<long> _tokens = [];

    /// <summary>The greatest token that a worker has got.</summary>
    public long LastToken { get; private set; }

    /// <param name="worker">The new holder.</param>
    /// <param name="tokenBefore">The last token when it requested the lock. The grants of a semaphore that overlap have no order.</param>
    public void OnGranted(Worker worker, long tokenBefore)
    {
        if (worker.Lease!.Hold.IsOver)
            throw new BrokenPromiseException($"one holder: {worker.Name} got a lease that had already ended");
        var token = worker.Lease.FencingToken.Value;
        if (!_tokens.Add(token))
            throw new BrokenPromiseException($"tokens rise: {worker.Name} got {token}, which another lease has had");
        var least = run.Scenario.Permits > 1 ? tokenBefore : LastToken;
        if (token < least && run.Server.EvictedAt(IdOf(worker)) is null)
            throw new BrokenPromiseException($"tokens rise: {worker.Name} got {token} after {least}");
        LastToken = Math.Max(LastToken, token);
    }

    public void CheckHolders()
    {
        var holders = 0;
        foreach (var worker in run.Workers)
        {
            if (worker.Lease is { } lease && Believes(worker.Process, lease) && !IsExcused(worker, lease))
            {
                CheckAgainstRedis(worker, lease);
                holders++;
            }
        }

        if (holders > (run.Scenario.Permits ?? 1))
            throw new BrokenPromiseException($"one holder: {holders} workers believe that they have the lock");
    }

    /// <summary>Called when the last late packet has arrived and was swept. A long TTL has not passed yet.</summary>
    public void CheckNothingIsLeft()
    {
        var ids = run.Server.Lock.Holders.Select(holder => holder.Id).Concat(run.Server.Lock.Waiters);
        if (ids.FirstOrDefault(id => !run.ProcessOf(id).HasCrashed) is { } left)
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
