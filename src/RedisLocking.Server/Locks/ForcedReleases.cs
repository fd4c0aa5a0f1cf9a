using Microsoft.Extensions.Options;
using RedisLocking.Server.Diagnostics;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Force-releases locks, and guards against retries. If a response is lost, a proxy might retry the request after the next holder has acquired the lock.
/// For a short time after a successful release, an identical request from the same caller therefore receives the first response and releases nothing.
/// If the first request's outcome is unknown, a retry that could release another holder is rejected.
/// </summary>
internal sealed class ForcedReleases(
    ILockAdministration administration,
    IIdempotencyRecords records,
    Cleanups cleanups,
    LockEvents events,
    IOptions<RedisLockOptions> options,
    TimeProvider time,
    ILogger<ForcedReleases> logger)
{
    /// <summary>How long a response is replayed. Proxies retry immediately, whereas an operator takes longer to force-release the next holder.</summary>
    private static readonly TimeSpan ReplayWindow = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of owner labels in the event for a forced release.</summary>
    private const int MaxOwnerLabels = 3;

    /// <summary>The number of Redis calls in a forced release, which reads the clock and tries the release for each of two lock types.</summary>
    private const int CallsPerRelease = 4;

    /// <summary>Gets the TTL of a record without a response. It lasts for the whole replay window even after a release that timed out.</summary>
    private TimeSpan PendingTtl => (CallsPerRelease * options.Value.OperationDeadline) + ReplayWindow;

    /// <summary>Force-releases a lock.</summary>
    /// <param name="context">The request.</param>
    /// <param name="name">The lock.</param>
    /// <param name="leaseId">The lease that must still hold the lock. Null allows any holder.</param>
    /// <returns>The result, or null if the lock has no holder or the given lease doesn't hold it.</returns>
    /// <exception cref="ProblemException">The same request is in progress, or its outcome is unknown.</exception>
    public async Task<ForcedAnswer?> ForceReleaseAsync(HttpContext context, LockName name, string? leaseId)
    {
        // The length prefix ensures that the name can't be confused with the lease ID.
        var key = IdempotencyKey.ForAction(context, $"force {name.Value.Length}:{name.Value}{leaseId}");
        var record = new RequestRecord(records, key, name, startValue: []);
        var (isDuplicate, previous) = await record.BeginAsync(
            LocksJson.Default.ForcedAnswer,
            PendingTtl,
            $"Lock '{name}' was not force-released, because the request could not be recorded.",
            context.RequestAborted);
        if (previous is not null)
            return previous with { Repeated = true };
        if (isDuplicate)
        {
            throw new ProblemException(
                StatusCodes.Status409Conflict,
                ProblemCodes.RequestInProgress,
                "The same request is in progress, or its outcome is unknown. Check who holds the lock before you retry.");
        }

        ForcedRelease? forced;
        try
        {
            forced = await ForceReleaseCoreAsync(name, leaseId, context.RequestAborted);
        }
        catch (Exception failure) when (IsSafeToRetry(failure, leaseId))
        {
            await record.RemoveAsync(cleanups, PendingTtl);
            throw;
        }

        if (forced is null)
        {
            await record.RemoveAsync(cleanups, PendingTtl);
            return null;
        }

        var response = new ForcedAnswer(name.Value, forced.FencingToken, HolderAnswer.From(forced.Holders));
        ReportForcedRelease(context, name, forced);

        // A failure is ignored, because the lock is already released, and the record that BeginAsync wrote still causes a retry to be rejected.
        _ = await record.TryFinishAsync(response, LocksJson.Default.ForcedAnswer, ReplayWindow);
        return response;
    }

    // If the store was unavailable, it might have released the lock and lost only the reply. A retry without a lease ID would then release the next holder.
    private static bool IsSafeToRetry(Exception failure, string? leaseId) => leaseId is not null || failure is not LockUnavailableException;

    private void ReportForcedRelease(HttpContext context, LockName name, ForcedRelease forced)
    {
        var callerName = context.User.Identity?.Name ?? "";
        var ownerLabels = FormatOwners(forced.Holders);
        logger.LockForceReleased(callerName, name, forced.Holders.Count);
        events.Report(
            new LockEvent(LockEventType.Forced, name.Value, time.GetUtcNow(), Owner: ownerLabels, Token: forced.FencingToken) { By = callerName });
    }

    /// <summary>Joins the first distinct owner labels of the holders. Returns null if none of them has a label.</summary>
    private static string? FormatOwners(IReadOnlyList<LockHolder> holders)
    {
        var labels = holders
            .Select(holder => holder.Owner)
            .OfType<string>()
            .Distinct(StringComparer.Ordinal)
            .Take(MaxOwnerLabels);
        var text = string.Join(", ", labels);
        return text.Length == 0 ? null : text;
    }

    private async Task<ForcedRelease?> ForceReleaseCoreAsync(LockName name, string? leaseId, CancellationToken cancellationToken)
    {
        if (leaseId is null)
            return await administration.ForceReleaseAsync(name, cancellationToken);
        return await administration.ForceReleaseFromAsync(name, leaseId, cancellationToken);
    }
}
