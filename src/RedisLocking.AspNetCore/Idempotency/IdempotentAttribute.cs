namespace RedisLocking;

/// <summary>
/// Runs a request once for each <c>Idempotency-Key</c>. A client that didn't receive a response can retry with the same key and receives the first
/// response. By default, responses are stored for 24 hours. If no response was stored, for example after an exception, a 5xx status code, or a crash,
/// the handler runs again unless <see cref="IdempotencyPolicy.AtMostOnce"/> is set. With <c>builder.AddRedisLocks()</c>, a request without a key runs
/// as it would without the attribute. With <c>AddEndpointLocking()</c>, it's rejected with status code 400.
/// </summary>
/// <remarks>
/// The attribute applies to every HTTP method except GET, HEAD, OPTIONS, TRACE, CONNECT, and QUERY. If the attribute is invalid, the application
/// fails to start.
/// </remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class IdempotentAttribute : Attribute
{
    /// <summary>Gets or sets the name of a policy in <see cref="IdempotencyOptions"/>.</summary>
    /// <value>The default is null, which uses <see cref="IdempotencyOptions.DefaultPolicy"/>.</value>
    public string? Policy { get; set; }

    /// <summary>
    /// Gets or sets the location of the idempotency key in a request, such as <c>{header:x-requestid}</c> or <c>{form:RequestId}</c>. Overrides
    /// <see cref="IdempotencyPolicy.Key"/>.
    /// </summary>
    /// <value>The default is null, which uses the policy's value.</value>
    public string? Key { get; set; }

    /// <summary>Gets or sets a value indicating whether a request without a key is rejected. Overrides <see cref="IdempotencyPolicy.RequireKey"/>.</summary>
    /// <value>If the property isn't set, the policy's value applies.</value>
    public bool RequireKey
    {
        get => ExplicitRequireKey ?? true;
        set => ExplicitRequireKey = value;
    }

    /// <summary>
    /// Gets or sets how long to wait for a running request with the same key, in milliseconds. Overrides <see cref="IdempotencyPolicy.Wait"/>.
    /// </summary>
    /// <value>Zero or more, or -1 to wait until that request completes. If the property isn't set, the policy's value applies.</value>
    public int WaitMilliseconds
    {
        get => ExplicitWait ?? 0;
        set => ExplicitWait = value;
    }

    internal bool? ExplicitRequireKey { get; private set; }

    internal int? ExplicitWait { get; private set; }
}
