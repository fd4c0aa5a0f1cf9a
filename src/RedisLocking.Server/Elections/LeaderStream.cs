using System.Runtime.CompilerServices;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Streaming;

namespace RedisLocking.Server.Elections;

/// <summary>
/// Streams the current leader of an election, and each subsequent change, to a client. A slow client can miss intermediate states, but always receives the
/// latest one. Clients that observe the same election share their store reads. Each stream counts toward the <see cref="WaiterLimit"/>.
/// </summary>
internal sealed class LeaderStream(ILockProvider locks, WaiterLimit waiterLimit, BodyMemory memory, TimeProvider time, ILogger<LeaderStream> logger)
{
    // A stream retains the leader's value as a UTF-16 string and, while it's being sent, as an event and in the response buffer.
    private const int BytesPerCharacter = 4;

    public async Task<IResult> ServeAsync(HttpContext context, LockName name)
    {
        using var admission = waiterLimit.TryEnter(context);
        if (admission is null)
            return waiterLimit.Reject(context);
        try
        {
            using var cancellation = waiterLimit.CreateCancellation(context);
            var election = locks.Election(name);

            // Read the leader before the response starts, so that a store failure or a lock type mismatch can still be returned as a status code.
            var retainedBytes = await ReadLeaderSizeAsync(context, election, cancellation.Token);
            var fits = admission.TryResize(retainedBytes);
            if (!fits)
                return waiterLimit.Reject(context);
            await ServerSentEvents.SendAsync(context.Response, ObserveAsync(election, admission, cancellation.Token), time, cancellation.Token);
        }
        catch (LockUnavailableException exception) when (context.Response.HasStarted)
        {
            // The name is now used by a different lock type. The client receives the error when it reconnects.
            logger.LeaderStreamClosed(exception.Message);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return WaiterLimit.CreateCanceledResponse(context);
        }

        return TypedResults.Empty;
    }

    private static long GetRetainedBytes(LeaderInfo? leader) => (long)BytesPerCharacter * (leader?.Value.Length ?? 0);

    private static async IAsyncEnumerable<byte[]> ObserveAsync(
        IElection election, WaiterLimit.Admission admission, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var change in election.ObserveAsync(cancellationToken))
        {
            // If the new value would exceed the memory limit for waiters, close the stream. The client receives 429 when it reconnects.
            var fits = admission.TryResize(GetRetainedBytes(change.Leader));
            if (!fits)
                yield break;
            yield return CreateMessage(election.Name, change);
        }
    }

    private async Task<long> ReadLeaderSizeAsync(HttpContext context, IElection election, CancellationToken cancellationToken)
    {
        using var reservation = await memory.ReserveLeaderAsync(context);
        var leader = await election.GetLeaderAsync(cancellationToken);
        return GetRetainedBytes(leader);
    }

    private static byte[] CreateMessage(LockName name, LeadershipChange change) => change.Leader is { } leader
        ? ServerSentEvents.FormatEvent("leader", LeaderAnswer.From(name, leader), ElectionsJson.Default.LeaderAnswer)
        : ServerSentEvents.FormatEvent("nobody", new VacancyAnswer(name.Value), ElectionsJson.Default.VacancyAnswer);
}
