using System.Collections.Frozen;
using Microsoft.AspNetCore.Http;

namespace RedisLocking;

/// <summary>
/// Specifies how an endpoint handles duplicate requests and which responses it stores. Instances are immutable. Setting an invalid value throws an
/// exception.
/// </summary>
/// <remarks>
/// A new instance doesn't inherit from <see cref="IdempotencyOptions.DefaultPolicy"/>. To keep those settings, copy that policy in a <c>with</c> expression.
/// </remarks>
public sealed record IdempotencyPolicy
{
    /// <summary>The maximum value of <see cref="KeepFor"/>, which is 365 days.</summary>
    public static readonly TimeSpan MaxKeepFor = TimeSpan.FromDays(365);

    /// <summary>The maximum value of <see cref="MaxAnswerBytes"/>, which is 16 MB.</summary>
    public const int LargestAnswer = 16 * 1024 * 1024;

    private const int Status425TooEarly = 425;
    private const int MaxRequestBytesLimit = 1024 * 1024 * 1024;

    private static readonly FrozenSet<string> DefaultExcludedHeaders = FrozenSet.Create(StringComparer.OrdinalIgnoreCase, "Set-Cookie");

    /// <summary>
    /// Gets the location of the idempotency key in a request, in <see cref="LockTemplate"/> syntax, such as <c>{header:x-requestid}</c> or
    /// <c>{form:RequestId}</c>. A key in a form is scoped to the browser and the form's content, so a corrected form is a new request.
    /// </summary>
    /// <value>The default is null, which reads the <c>Idempotency-Key</c> header.</value>
    /// <remarks>If the template is invalid, the application fails to start.</remarks>
    public string? Key { get; init; }

    /// <summary>
    /// Gets a value indicating whether a request without a key is rejected with status code 400. If false, such a request runs as if the endpoint
    /// weren't idempotent.
    /// </summary>
    /// <value>The default is true for a new instance, and false in the default policy of <c>AddRedisLocks</c>.</value>
    public bool RequireKey { get; init; } = true;

    /// <summary>
    /// Gets a value indicating whether a handler that has started never runs again for the same key. Use it if the handler calls an external system
    /// that doesn't accept idempotency keys. The response is stored regardless of its status. If there's no response because the handler throws or the
    /// process crashes, a duplicate request receives 410. This option costs one additional round trip.
    /// </summary>
    /// <value>
    /// The default is false, which lets a retry run unless a commit was detected. This option can't be combined with <see cref="WhenUnavailable.Proceed"/>.
    /// </value>
    public bool AtMostOnce { get; init; }

    /// <summary>Gets a value indicating whether a retry runs after any failure or crash, even after a commit, because the handler resumes its work.</summary>
    /// <value>The default is false. A stored response is replayed regardless of this option. It can't be combined with <see cref="AtMostOnce"/>.</value>
    public bool Resumable { get; init; }

    /// <summary>Gets how long a request waits for a running request with the same key.</summary>
    /// <value>
    /// Zero or more, or <see cref="Timeout.InfiniteTimeSpan"/>. The default is 30 seconds in the default policy of <c>AddRedisLocks</c>, and otherwise zero,
    /// which returns 409 immediately.
    /// </value>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public TimeSpan Wait
    {
        get => Lock.Wait;
        init => Lock = Lock with { Wait = value };
    }

    /// <summary>Gets how long a response is stored. After this time, a request with the same key runs again.</summary>
    /// <value>From 1 second to <see cref="MaxKeepFor"/>. The default is 24 hours.</value>
    /// <remarks>
    /// In Redis, stored responses use about <c>new keys per second × KeepFor in seconds × (1.2 KB + response size)</c>. For example, 10 requests per
    /// second with 2 KB responses use 2.8 GB after 24 hours.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of that range.</exception>
    public TimeSpan KeepFor
    {
        get;
        init => field = value >= TimeSpan.FromSeconds(1) && value <= MaxKeepFor
            ? value
            : throw new ArgumentOutOfRangeException(nameof(KeepFor), value, $"{nameof(KeepFor)} must be between 1 second and 365 days.");
    } = TimeSpan.FromHours(24);

    /// <summary>Gets the maximum size of a request body, in bytes. A larger request is rejected with status code 413.</summary>
    /// <value>From 1 byte to 1 GB. The default is 1 MiB for a new instance, and 30 MB in the default policy of <c>AddRedisLocks</c>.</value>
    /// <remarks>The body is buffered for the handler, in a temporary file if it exceeds 1 MB.</remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of that range.</exception>
    public int MaxRequestBytes
    {
        get;
        init => field = value is >= 1 and <= MaxRequestBytesLimit
            ? value
            : throw new ArgumentOutOfRangeException(nameof(MaxRequestBytes), value, $"{nameof(MaxRequestBytes)} must be between 1 byte and 1 GB.");
    } = 1024 * 1024;

    /// <summary>
    /// Gets the maximum size of a stored response body, in bytes. A larger body is sent but not stored. A duplicate request then receives 410,
    /// because the handler must not run again.
    /// </summary>
    /// <value>From 1 byte to <see cref="LargestAnswer"/>. The default is 256 KB.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is out of that range.</exception>
    public int MaxAnswerBytes
    {
        get;
        init => field = value is >= 1 and <= LargestAnswer
            ? value
            : throw new ArgumentOutOfRangeException(nameof(MaxAnswerBytes), value, $"{nameof(MaxAnswerBytes)} must be between 1 byte and 16 MB.");
    } = 256 * 1024;

    /// <summary>
    /// Gets a function that determines whether a response with a given status code is stored. If it isn't, a retry runs the handler again. The
    /// function isn't called for 408, 409, 425, 429, 499, and 5xx, which aren't final and are stored only with <see cref="AtMostOnce"/>.
    /// </summary>
    /// <value>The default stores every status code except 401 and 423. <see cref="AtMostOnce"/> takes precedence over this function.</value>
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

    /// <summary>Gets the names of the headers that aren't stored. Connection-specific headers, such as <c>Date</c>, are never stored.</summary>
    /// <value>
    /// The default is <c>Set-Cookie</c>, because a cookie might sign in the client. With the default, cookies are still stored if the <see cref="Key"/> is in
    /// a form and the browser has an antiforgery cookie.
    /// </value>
    /// <remarks>The names are case-insensitive.</remarks>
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
    } = DefaultExcludedHeaders;

    /// <summary>
    /// Gets what happens if the store is unavailable: either the request is rejected with status code 503, or it runs even though it might be a
    /// duplicate.
    /// </summary>
    /// <value>The default is <see cref="WhenUnavailable.Reject"/>.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is not a member of the enumeration.</exception>
    public WhenUnavailable WhenUnavailable
    {
        get => Lock.WhenUnavailable;
        init => Lock = Lock with { WhenUnavailable = value };
    }

    /// <summary>Gets how long a client should wait before it retries a rejected request.</summary>
    /// <value>Greater than zero. The default is 1 second.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is 0 or negative.</exception>
    public TimeSpan RetryAfter
    {
        get => Lock.RetryAfter;
        init => Lock = Lock with { RetryAfter = value };
    }

    /// <summary>Gets how long duplicate requests are rejected after the process that ran the first request has crashed.</summary>
    /// <inheritdoc cref="LeaseOptions.Ttl"/>
    public TimeSpan? Ttl
    {
        get => Lock.Ttl;
        init => Lock = Lock with { Ttl = value };
    }

    internal LockPolicy Lock { get; private init; } = new();

    // If the key is in a form and the request has an antiforgery cookie, the response is replayed only to that browser, so its cookies are stored.
    // After a double-click, the browser never receives the first response, so the replay must include the sign-in cookie, which is excluded by default.
    // If the application has set ExcludedHeaders, that list applies unchanged.
    internal IReadOnlyCollection<string> GetExcludedHeaders(bool isScopedToBrowser) =>
        isScopedToBrowser && ExcludedHeaders == DefaultExcludedHeaders ? [] : ExcludedHeaders;

    internal bool ShouldStore(int status) => !IsTransient(status) && KeepStatus(status);

    private static bool IsTransient(int status) =>
        status is StatusCodes.Status408RequestTimeout
            or StatusCodes.Status409Conflict
            or Status425TooEarly
            or StatusCodes.Status429TooManyRequests
            or StatusCodes.Status499ClientClosedRequest
            or >= StatusCodes.Status500InternalServerError;
}
