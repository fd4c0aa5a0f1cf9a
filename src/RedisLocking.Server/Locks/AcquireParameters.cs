using System.Globalization;
using RedisLocking.Core.Text;
using RedisLocking.Server.Events;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary>Represents a validated acquire or campaign request.</summary>
/// <param name="Form">The lock type and mode.</param>
/// <param name="Permits">The maximum number of holders of a semaphore, or 0 for other locks.</param>
/// <param name="Wait">How long to wait while another caller holds the lock.</param>
/// <param name="Options">The options of the lease.</param>
internal sealed record AcquireParameters(LockForm Form, int Permits, TimeSpan Wait, LeaseOptions Options)
{
    /// <summary>Gets the value that the leader of an election publishes, or null for other locks.</summary>
    public string? Value { get; init; }

    /// <summary>Gets a value indicating whether the request waits if another caller holds the lock.</summary>
    public bool HasWait => Wait != TimeSpan.Zero;

    /// <summary>Gets the number of bytes that the strings from the request body occupy while the request waits.</summary>
    public long RetainedBytes => sizeof(char) * ((long)(Value?.Length ?? 0) + (Options.Owner?.Length ?? 0));

    public static AcquireParameters From(AcquireRequest request, TimeSpan maxWait)
    {
        TimeSpan? ttl = request.Ttl is null ? null : ParseTtl(request.Ttl);
        var wait = request.Wait is null ? TimeSpan.Zero : ParseWait(request.Wait, maxWait);
        if (request.Permits is < 1 or > ILockProvider.MaxPermits)
            throw ProblemException.BadRequest(string.Create(CultureInfo.InvariantCulture, $"permits must be from 1 to 1000000; it is {request.Permits}."));
        if (request is { Permits: not null, Mode: not null })
            throw ProblemException.BadRequest("permits and mode cannot be combined, because a semaphore has no mode. Remove one of them.");

        var form = GetForm(request);
        var options = new LeaseOptions { Ttl = ttl, MinHold = ParseMinHold(request.MinHold), Owner = ValidateOwner(request.Owner) };
        return new AcquireParameters(form, request.Permits ?? 0, wait, options);
    }

    /// <summary>Acquires the lock and returns the lease handle. Returns null if another caller held the lock for the entire wait.</summary>
    public async ValueTask<LeaseHandle?> TryAcquireAsync(ILockProvider locks, LockName name, CancellationToken cancellationToken)
    {
        if (Form == LockForm.Election)
            return await TryCampaignAsync(locks.Election(name, Options), cancellationToken);

        var requestedLock = Form switch
        {
            LockForm.Read => locks.ReadLock(name, Options),
            LockForm.Write => locks.WriteLock(name, Options),
            LockForm.Semaphore => locks.Semaphore(name, Permits, Options),
            _ => locks.Mutex(name, Options),
        };
        return await requestedLock.TryAcquireDetachedAsync(Wait, cancellationToken);
    }

    /// <summary>Returns a string that identifies these parameters, which is used to verify that a retry matches the first request.</summary>
    /// <remarks>
    /// The owner can contain spaces but no line break, so it's the last field on its line to keep the format unambiguous. The format must not
    /// change, because a retry can reach a service instance that runs another version.
    /// </remarks>
    public string GetFingerprintText()
    {
        var minHoldSuffix = Options.MinHold is { } minHold ? $"+{minHold.Ticks}" : "";
        var valueLine = Value is null ? "" : "\n" + Value;
        return $"{Form} {Permits} {Wait.Ticks} {Options.Ttl?.Ticks}{minHoldSuffix} {Options.Owner}{valueLine}";
    }

    private async ValueTask<LeaseHandle?> TryCampaignAsync(IElection election, CancellationToken cancellationToken)
    {
        await using var leadership = await election.TryCampaignAsync(Value!, Wait, cancellationToken);
        if (leadership is null)
            return null;
        return await leadership.DetachAsync(cancellationToken: CancellationToken.None);
    }

    private static LockForm GetForm(AcquireRequest request) => request.Permits is null ? ParseMode(request.Mode) : LockForm.Semaphore;

    private static LockForm ParseMode(string? mode) => mode?.Trim().ToUpperInvariant() switch
    {
        null or "EXCLUSIVE" => LockForm.Mutex,
        "READ" => LockForm.Read,
        "WRITE" => LockForm.Write,
        _ => throw ProblemException.BadRequest("mode must be \"exclusive\", \"read\" or \"write\"."),
    };

    private static TimeSpan ParseTtl(string text)
    {
        var ttl = ParseDuration("ttl", text);
        if (ttl < LeaseOptions.MinTtl || ttl > LeaseOptions.MaxTtl)
            throw ProblemException.BadRequest("ttl must be from 100ms to 24h.");
        return ttl;
    }

    private static TimeSpan? ParseMinHold(string? text)
    {
        var minHold = text is null ? TimeSpan.Zero : ParseDuration("minHold", text);
        if (minHold > LeaseOptions.MaxTtl)
            throw ProblemException.BadRequest("minHold must be from 0s to 24h.");
        return minHold > TimeSpan.Zero ? minHold : null;
    }

    /// <summary>
    /// Parses the wait time. If it exceeds the maximum, the error response includes the maximum in seconds, so that the client can split its wait into
    /// multiple requests.
    /// </summary>
    private static TimeSpan ParseWait(string text, TimeSpan maxWait)
    {
        var wait = ParseDuration("wait", text);
        if (wait <= maxWait)
            return wait;

        // The redislock tool also recognizes this error by the prefix "wait ".
        var maxSeconds = maxWait.TotalSeconds;
        var message = FormattableString.Invariant($"wait must be from 0s to {maxSeconds}s.");
        throw new ProblemException(StatusCodes.Status400BadRequest, ProblemCodes.BadRequest, message, ("maxWait", maxSeconds));
    }

    private static TimeSpan ParseDuration(string field, string text) =>
        TypedDuration.TryParse(text, out var duration) ? duration : throw ProblemException.BadRequest($"{field} must be {TypedDuration.FormatDescription}.");

    private static string? ValidateOwner(string? owner)
    {
        try
        {
            // The setter of LeaseOptions.Owner validates the label.
            return new LeaseOptions { Owner = owner }.Owner;
        }
        catch (ArgumentException)
        {
            throw ProblemException.BadRequest("owner must have 1 to 128 characters, none of them a control character.");
        }
    }
}
