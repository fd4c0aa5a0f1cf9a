using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;

namespace RedisLocking;

/// <summary>How an endpoint treats repeated requests, and which answers it keeps. Immutable. Invalid values throw when they are set.</summary>
public sealed record IdempotencyPolicy
{
    /// <summary>The longest time for <see cref="KeepFor"/>: 365 days.</summary>
    public static readonly TimeSpan MaxKeepFor = TimeSpan.FromDays(365);

    /// <summary>The largest value of <see cref="MaxAnswerBytes"/>: 16 MB.</summary>
    public const int LargestAnswer = 16 * 1024 * 1024;

    private const int TooEarly = 425;
    private const int LargestRequest = 1024 * 1024 * 1024;

    private static readonly FrozenSet<string> Cookies = FrozenSet.Create(StringComparer.OrdinalIgnoreCase, "Set-Cookie");

    /// <summary>
    /// Where the key of a request is, in the syntax of <see cref="LockTemplate"/>: <c>{header:x-requestid}</c> or <c>{form:RequestId}</c>. A key in a form
    /// belongs to its browser and its content, so a corrected form is a new request.
    /// </summary>
    /// <value>Default: null, which reads the header <c>Idempotency-Key</c>. A mistake in the template stops the start.</value>
    public string? Key { get; init; }

    /// <summary>Whether a request without a key is refused with 400. Otherwise it runs as if the endpoint had no policy.</summary>
    /// <value>Default: true.</value>
    public bool RequireKey { get; init; } = true;

    /// <summary>
    /// Whether a handler that has begun never runs again for its key, as a payment needs. Its answer is kept whatever its status. If it
    /// gives none, because it throws or its process dies, a repeated request gets 410. This costs one more round trip.
    /// </summary>
    /// <value>Default: false, which runs a request again until it has a final answer. Cannot be combined with <see cref="WhenUnavailable.Proceed"/>.</value>
    public bool AtMostOnce { get; init; }

    /// <summary>How long a request waits for a running one with the same key.</summary>
    /// <value>0 or more, or <see cref="Timeout.InfiniteTimeSpan"/>. Default: 0, which answers 409 at once.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public TimeSpan Wait
    {
        get => Lock.Wait;
        init => Lock = Lock with { Wait = value };
    }

    /// <summary>How long an answer is kept. Afterwards, a request with its key runs again.</summary>
    /// <value>1 second to <see cref="MaxKeepFor"/>. Default: 24 hours.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of that range.</exception>
    public TimeSpan KeepFor
    {
        get;
        init => field = value >= TimeSpan.FromSeconds(1) && value <= MaxKeepFor
            ? value
            : throw new ArgumentOutOfRangeException(nameof(KeepFor), value, $"{nameof(KeepFor)} must be 1 second to 365 days.");
    } = TimeSpan.FromHours(24);

    /// <summary>The largest request body, in bytes. A larger one is refused with 413.</summary>
    /// <value>1 byte to 1 GB. Default: 1 MB. The body is buffered for the handler, in a temporary file if it exceeds 1 MB.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of that range.</exception>
    public int MaxRequestBytes
    {
        get;
        init => field = value is >= 1 and <= LargestRequest
            ? value
            : throw new ArgumentOutOfRangeException(nameof(MaxRequestBytes), value, $"{nameof(MaxRequestBytes)} must be 1 byte to 1 GB.");
    } = 1024 * 1024;

    /// <summary>
    /// The largest answer that is kept, in bytes of its body. A larger one is sent, but not kept. A repeated request then gets 410, because it must not run again.
    /// </summary>
    /// <value>1 byte to <see cref="LargestAnswer"/>. Default: 256 KB.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of that range.</exception>
    public int MaxAnswerBytes
    {
        get;
        init => field = value is >= 1 and <= LargestAnswer
            ? value
            : throw new ArgumentOutOfRangeException(nameof(MaxAnswerBytes), value, $"{nameof(MaxAnswerBytes)} must be 1 byte to 16 MB.");
    } = 256 * 1024;

    /// <summary>
    /// Whether an answer with this status is kept. If not, a repeated request runs again. It is never asked for 408, 409, 425, 429, 499 and 5xx,
    /// which are not final. Those are kept only with <see cref="AtMostOnce"/>.
    /// </summary>
    /// <value>Default: keeps every status except 401 and 423. <see cref="AtMostOnce"/> overrules it.</value>
    /// <exception cref="ArgumentNullException">The value is null.</exception>
    public Func<int, bool> KeepStatus
    {
        get;
        init
        {
            ArgumentNullException.ThrowIfNull(value);
            field = value;
        }
    } = static status => status is not (StatusCodes.Status401Unauthorized or StatusCodes.Status423Locked);

    /// <summary>Headers that are not kept. Those of the connection, such as <c>Date</c>, are never kept.</summary>
    /// <value>
    /// Default: <c>Set-Cookie</c>, because a cookie may sign the client in. But the default keeps cookies for a <see cref="Key"/> in a form, if the browser has
    /// an antiforgery cookie. Case does not matter.
    /// </value>
    /// <exception cref="ArgumentException">A name is empty.</exception>
    public IReadOnlyCollection<string> ExcludedHeaders
    {
        get;
        init
        {
            ArgumentNullException.ThrowIfNull(value);
            if (value.Any(string.IsNullOrWhiteSpace))
                throw new ArgumentException($"{nameof(ExcludedHeaders)} has an empty name.", nameof(ExcludedHeaders));
            field = value.ToHashSet(StringComparer.OrdinalIgnoreCase);
        }
    } = Cookies;

    /// <summary>What happens if the store does not answer: 503, or the request runs although an earlier one may have run.</summary>
    /// <value>Default: <see cref="WhenUnavailable.Reject"/>.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is not a member of the enumeration.</exception>
    public WhenUnavailable WhenUnavailable
    {
        get => Lock.WhenUnavailable;
        init => Lock = Lock with { WhenUnavailable = value };
    }

    /// <summary>How long a client should wait before it sends a refused request again.</summary>
    /// <value>Above 0. Default: 1 second.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is 0 or negative.</exception>
    public TimeSpan RetryAfter
    {
        get => Lock.RetryAfter;
        init => Lock = Lock with { RetryAfter = value };
    }

    /// <summary>How long a repeated request is refused after a process has died with the first one.</summary>
    /// <inheritdoc cref="LeaseOptions.Ttl"/>
    public TimeSpan? Ttl
    {
        get => Lock.Ttl;
        init => Lock = Lock with { Ttl = value };
    }

    internal LockPolicy Lock { get; private init; } = new();

    // The browser of a double click never gets the first answer, so the replay must sign it in.
    internal IReadOnlyCollection<string> ExcludedHeadersFor(bool isOneBrowser) => isOneBrowser && ExcludedHeaders == Cookies ? [] : ExcludedHeaders;

    internal bool Keeps(int status) =>
        status < StatusCodes.Status500InternalServerError
        && status is not (StatusCodes.Status408RequestTimeout or StatusCodes.Status409Conflict or TooEarly or StatusCodes.Status429TooManyRequests or StatusCodes.Status499ClientClosedRequest)
        && KeepStatus(status);
}
