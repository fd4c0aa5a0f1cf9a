using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>Represents a worker's attempt to acquire a lock.</summary>
/// <param name="worker">The caller.</param>
/// <param name="request">The requested lock and its options.</param>
/// <param name="startedAt">The time of the call.</param>
/// <param name="cancellation">The caller's cancellation token.</param>
internal sealed class Attempt(Worker worker, Request request, TimeSpan startedAt, CancellationToken cancellation)
{
    public Worker Worker => worker;

    public Process Process => worker.Process;

    public Request Request => request;

    public TimeSpan StartedAt => startedAt;

    public CancellationToken Cancellation => cancellation;

    /// <summary>Gets the total time for which the process had been paused before the call.</summary>
    public TimeSpan PauseTimeAtStart { get; } = worker.Process.TotalPauseTime;

    /// <summary>Gets a value indicating whether the process had an abandoned request in flight at the time of the call.</summary>
    public bool FollowsAbandonedCall { get; } = !worker.Process.Host.Abandoned.WaitForAllAsync().IsCompleted;

    /// <summary>Gets the last fencing token of each requested lock at the time of the call.</summary>
    public required long[] LastTokensAtStart { get; init; }

    public TimeSpan? CompletedAt { get; set; }

    /// <summary>Gets the time for which the process has run since the call, excluding pauses.</summary>
    public TimeSpan RunningTime => Process.RunningTime - (startedAt - PauseTimeAtStart);
}
