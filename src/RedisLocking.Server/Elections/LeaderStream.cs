using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Streaming;

namespace RedisLocking.Server.Elections;

/// <summary>
/// Sends a listener the current leader, and then each change. A slow listener may miss states, but always gets the latest. The
/// listeners of one election share their reads of the store. Each keeps a request open, so it counts as a waiting one.
/// </summary>
internal sealed class LeaderStream(ILockProvider locks, WaiterLimit waiting, TimeProvider time, ILogger<LeaderStream> logger)
{
    public async Task<IResult> ServeAsync(HttpContext context, LockName name)
    {
        using var admission = waiting.TryEnter(context);
        if (admission is null)
            return waiting.Reject(context);
        try
        {
            using var leaving = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, waiting.Closing);
            var election = locks.Election(name);

            // Failures of the store, and a name that belongs to another kind of lock, can still be ordinary responses here.
            await election.GetLeaderAsync(leaving.Token);
            await ServerSentEvents.SendAsync(context.Response, election.ObserveAsync(leaving.Token).Select(change => Message(name, change)), time, leaving.Token);
        }
        catch (LockUnavailableException ended) when (context.Response.HasStarted)
        {
            // The name now belongs to another kind of lock. A client that connects again gets this as a response.
            logger.ObservingEnded(ended.Message);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return ServiceProblems.Stopping(context);
        }

        return TypedResults.Empty;
    }

    private static byte[] Message(LockName name, LeadershipChange change) => change.Leader is { } leader
        ? ServerSentEvents.Message("leader", LeaderAnswer.Of(name, leader), ElectionsJson.Default.LeaderAnswer)
        : ServerSentEvents.Message("nobody", new VacancyAnswer(name.Value), ElectionsJson.Default.VacancyAnswer);
}
