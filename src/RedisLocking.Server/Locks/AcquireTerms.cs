using RedisLocking.Core.Text;
using RedisLocking.Server.Events;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary>A checked request for a lock.</summary>
internal sealed record AcquireTerms(LockForm Form, int Permits, TimeSpan Wait, LeaseOptions Options)
{
    /// <summary>The value of the leader of an election. Null for other locks.</summary>
    public string? Value { get; init; }

    /// <summary>The memory that the strings of the body retain during the wait.</summary>
    public long RetainedBytes => sizeof(char) * ((long)(Value?.Length ?? 0) + (Options.Owner?.Length ?? 0));

    public static AcquireTerms Of(AcquireRequest request, TimeSpan maxWait)
    {
        TimeSpan? ttl = request.Ttl is null ? null : TtlOf(request.Ttl);
        var wait = request.Wait is null ? TimeSpan.Zero : WaitOf(request.Wait, maxWait);
        if (request.Permits is < 1 or > ILockProvider.MaxPermits)
            throw ProblemException.BadRequest($"permits must be from 1 to 1000000; it is {request.Permits}.");
        if (request is { Permits: not null, Mode: not null })
            throw ProblemException.BadRequest("A semaphore (permits) has no mode. Remove one of them.");
        return new AcquireTerms(FormOf(request), request.Permits ?? 0, wait, new LeaseOptions { Ttl = ttl, MinHold = MinHoldOf(request.MinHold), Owner = Owner(request.Owner) });
    }

    /// <summary>Takes the lock, and returns the handle of its lease. Null if somebody else held the lock for the whole wait.</summary>
    public async ValueTask<LeaseHandle?> TryTakeAsync(ILockProvider locks, LockName name, CancellationToken cancellationToken) => Form switch
    {
        LockForm.Read => await locks.ReadLock(name, Options).TryAcquireDetachedAsync(Wait, cancellationToken),
        LockForm.Write => await locks.WriteLock(name, Options).TryAcquireDetachedAsync(Wait, cancellationToken),
        LockForm.Semaphore => await locks.Semaphore(name, Permits, Options).TryAcquireDetachedAsync(Wait, cancellationToken),
        LockForm.Election => await TryLeadAsync(locks.Election(name, Options), cancellationToken),
        _ => await locks.Mutex(name, Options).TryAcquireDetachedAsync(Wait, cancellationToken),
    };

    /// <summary>The whole request as text. The owner may contain anything except a line break, so it comes at the end of its line.</summary>
    /// <remarks>Without a MinHold, the text is that of the released versions, because a repeated request may reach a replica of one.</remarks>
    public string Describe() =>
        $"{Form} {Permits} {Wait.Ticks} {Options.Ttl?.Ticks}{(Options.MinHold is { } least ? $"+{least.Ticks}" : "")} {Options.Owner}{(Value is null ? "" : "\n" + Value)}";

    private async ValueTask<LeaseHandle?> TryLeadAsync(IElection election, CancellationToken cancellationToken)
    {
        await using var leadership = await election.TryCampaignAsync(Value!, Wait, cancellationToken);
        return leadership is null ? null : await leadership.DetachAsync(cancellationToken: CancellationToken.None);
    }

    private static LockForm FormOf(AcquireRequest request) => request.Permits is null ? FormOf(request.Mode) : LockForm.Semaphore;

    private static LockForm FormOf(string? mode) => mode?.Trim().ToUpperInvariant() switch
    {
        null or "EXCLUSIVE" => LockForm.Mutex,
        "READ" => LockForm.Read,
        "WRITE" => LockForm.Write,
        _ => throw ProblemException.BadRequest("mode must be \"exclusive\", \"read\" or \"write\"."),
    };

    private static TimeSpan TtlOf(string text)
    {
        var ttl = Duration("ttl", text);
        return ttl >= LeaseOptions.MinTtl && ttl <= LeaseOptions.MaxTtl ? ttl : throw ProblemException.BadRequest("ttl must be from 100ms to 24h.");
    }

    private static TimeSpan? MinHoldOf(string? text)
    {
        var minHold = text is null ? TimeSpan.Zero : Duration("minHold", text);
        if (minHold > LeaseOptions.MaxTtl)
            throw ProblemException.BadRequest("minHold must be from 0s to 24h.");
        return minHold > TimeSpan.Zero ? minHold : null;
    }

    /// <summary>The refusal has the limit as a number, so that a client can split its wait.</summary>
    private static TimeSpan WaitOf(string text, TimeSpan maxWait)
    {
        var wait = Duration("wait", text);
        var most = maxWait.TotalSeconds;
        return wait <= maxWait
            ? wait
            : throw new ProblemException(StatusCodes.Status400BadRequest, ProblemCodes.BadRequest, FormattableString.Invariant($"wait must be from 0s to {most}s."), ("maxWait", most));
    }

    private static TimeSpan Duration(string field, string text) =>
        TypedDuration.TryParse(text, out var duration) ? duration : throw ProblemException.BadRequest($"{field} must be {TypedDuration.Form}.");

    private static string? Owner(string? owner)
    {
        try
        {
            return new LeaseOptions { Owner = owner }.Owner;
        }
        catch (ArgumentException)
        {
            throw ProblemException.BadRequest("owner must have 1 to 128 characters, none of them a control character.");
        }
    }
}
