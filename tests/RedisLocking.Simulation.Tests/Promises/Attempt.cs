using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>A worker's call for a lock.</summary>
/// <param name="worker">The caller.</param>
/// <param name="request">What it asks for.</param>
/// <param name="began">When it called.</param>
/// <param name="cancellation">Its token.</param>
internal sealed class Attempt(Worker worker, Request request, TimeSpan began, CancellationToken cancellation)
{
    public Worker Worker => worker;

    public Process Process => worker.Process;

    public Request Request => request;

    public TimeSpan Began => began;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The sum of the pauses of its process when it called.</summary>
    public TimeSpan PausedBefore { get; } = worker.Process.Paused;

    /// <summary>Whether a request of its process was open when it called, although the caller had left.</summary>
    public bool FollowsAbandoned { get; } = !worker.Process.Host.Abandoned.WaitForAllAsync().IsCompleted;

    /// <summary>For each of its locks, the last token when it called.</summary>
    public required long[] TokensBefore { get; init; }

    public TimeSpan? EndedAt { get; set; }

    /// <summary>The time for which its process has run since it called.</summary>
    public TimeSpan RunningTime => Process.RunningTime - (began - PausedBefore);
}
