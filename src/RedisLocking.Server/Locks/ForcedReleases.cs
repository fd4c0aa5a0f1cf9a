using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Takes locks away. If a proxy has lost the answer, it sends the request again, and the next holder may have the lock by then. For a
/// while, the same request of the same caller therefore gets the first answer, and takes nothing.
/// </summary>
internal sealed class ForcedReleases(
    ILockAdministration administration, IIdempotencyRecords records, Cleanups cleanups, LockEvents events, TimeProvider time, ILogger<ForcedReleases> logger)
{
    /// <summary>Proxies repeat a request at once. A person who wants to take the lock from the next holder too needs more time.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(10);

    private const int MostOwners = 3;

    /// <summary>Takes a lock away.</summary>
    /// <param name="context">The request.</param>
    /// <param name="name">The lock.</param>
    /// <param name="leaseId">The lease that must still hold the lock. Null allows any holder.</param>
    /// <returns>Null if the lock has no holder, or if the given lease does not hold it.</returns>
    public async Task<ForcedAnswer?> ForceAsync(HttpContext context, LockName name, string? leaseId)
    {
        var key = IdempotencyKey.OfSame(context, $"force {name.Value.Length}:{name.Value}{leaseId}");
        var record = new RequestRecord(records, key, name, begun: []);
        var (isRepeated, earlier) = await record.BeginAsync(
            LocksJson.Default.ForcedAnswer, Remembered, $"Lock '{name}' was not taken away: the request could not be recorded.", context.RequestAborted);
        if (earlier is not null)
            return earlier with { Repeated = true };
        if (isRepeated)
            throw new ProblemException(StatusCodes.Status409Conflict, ProblemCodes.RequestInProgress, "The same request is in progress. Check who holds the lock before you try again.");

        ForcedAnswer? answer = null;
        try
        {
            var forced = leaseId is null
                ? await administration.ForceReleaseAsync(name, context.RequestAborted)
                : await administration.ForceReleaseFromAsync(name, leaseId, context.RequestAborted);
            if (forced is null)
                return null;
            answer = new ForcedAnswer(name.Value, forced.FencingToken, HolderAnswer.Of(forced.Holders));
            var by = context.User.Identity?.Name ?? "";
            var owners = string.Join(", ", forced.Holders.Select(holder => holder.Owner).OfType<string>().Distinct(StringComparer.Ordinal).Take(MostOwners));
            logger.Forced(by, name, forced.Holders.Count);
            events.Report(new LockEvent(LockEventType.Forced, name.Value, time.GetUtcNow(), Owner: owners.Length == 0 ? null : owners, Token: forced.FencingToken) { By = by });
            return answer;
        }
        finally
        {
            await (answer is null ? record.ForgetAsync(cleanups, Remembered) : record.TryFinishAsync(answer, LocksJson.Default.ForcedAnswer, Remembered));
        }
    }
}
