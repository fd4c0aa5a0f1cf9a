namespace RedisLocking;

/// <summary>
/// Runs a request once for each <c>Idempotency-Key</c>. A client that got no answer sends the request again with the same key, and gets the
/// first answer. By default, answers are kept for 24 h. The handler runs again if no answer was kept, as after an exception, a 5xx or a
/// crash, unless <see cref="IdempotencyPolicy.AtMostOnce"/> is set. With <c>builder.AddRedisLocks()</c>, a request without a key runs as it
/// would without the attribute. With <c>AddEndpointLocking()</c>, it gets 400.
/// </summary>
/// <remarks>
/// The attribute applies to requests that change something: every method except GET, HEAD, OPTIONS, TRACE, CONNECT and
/// QUERY. A mistake in it fails the application's start, not a request.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class IdempotentAttribute : Attribute
{
    /// <summary>The name of a policy in <see cref="IdempotencyOptions"/>.</summary>
    /// <value>Default: null, which uses <see cref="IdempotencyOptions.DefaultPolicy"/>.</value>
    public string? Policy { get; set; }

    /// <summary>Where the key of a request is: <c>{header:x-requestid}</c> or <c>{form:RequestId}</c>. Overrides <see cref="IdempotencyPolicy.Key"/>.</summary>
    /// <value>Default: null, the policy's value applies.</value>
    public string? Key { get; set; }

    /// <summary>Whether a request without a key is refused. Overrides <see cref="IdempotencyPolicy.RequireKey"/>.</summary>
    /// <value>Default: not set, the policy's value applies.</value>
    public bool RequireKey
    {
        get => ExplicitRequireKey ?? true;
        set => ExplicitRequireKey = value;
    }

    /// <summary>How long to wait for a running request with the same key, in milliseconds. Overrides <see cref="IdempotencyPolicy.Wait"/>.</summary>
    /// <value>0 or more. -1 waits until that request ends. Default: not set, the policy's value applies.</value>
    public int WaitMilliseconds
    {
        get => ExplicitWait ?? 0;
        set => ExplicitWait = value;
    }

    internal bool? ExplicitRequireKey { get; private set; }

    internal int? ExplicitWait { get; private set; }
}
