using Microsoft.AspNetCore.Http;

namespace RedisLocking;

/// <summary>Provides options that control how endpoints acquire locks and how rejected requests are handled.</summary>
public sealed class LockingOptions
{
    /// <summary>
    /// Gets or sets the policy for endpoints that don't specify one. It's assigned to <see cref="LockPolicies.Default"/>, so it also applies to
    /// MediatR requests.
    /// </summary>
    /// <value>The default is null, which leaves <see cref="LockPolicies.Default"/> unchanged.</value>
    /// <remarks>Initially, that policy doesn't wait, and returns 503 if the lock store is unavailable.</remarks>
    public LockPolicy? DefaultPolicy { get; set; }

    /// <summary>Gets or sets the status code that's returned if another caller holds the lock.</summary>
    /// <value>A value from 400 to 599. The default is 409 Conflict.</value>
    public int RejectionStatusCode { get; set; } = StatusCodes.Status409Conflict;

    /// <summary>
    /// Gets or sets a callback that runs for each rejected request before the response is written. The callback can modify
    /// <see cref="LockRejectedContext.ProblemDetails"/>, or write a response that replaces the default one.
    /// </summary>
    /// <value>The default is null, which writes the problem details unchanged.</value>
    public Func<LockRejectedContext, CancellationToken, ValueTask>? OnRejected { get; set; }

    /// <summary>Gets or sets the maximum size, in bytes, of a body that a <c>{body:…}</c> placeholder is read from before model binding.</summary>
    /// <remarks>
    /// For a larger body, the bound value determines the lock name. The request is rejected with 413 if the library can't read the bound value,
    /// or if <see cref="LockPolicies.AcceptAnyValue"/> is false.
    /// The limit doesn't apply to forms, which have separate options, or to endpoints without such a placeholder.
    /// </remarks>
    /// <value>A value from 1 byte to 1 GB. The default is 65,536.</value>
    public int MaxBodyBytes { get; set; } = 64 * 1024;

    internal Dictionary<string, Func<HttpContext, string?>> Values { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Registers a function that provides the value of a <c>{value:name}</c> placeholder. The placeholder can be used by endpoints and by the
    /// messages that they send.
    /// </summary>
    /// <param name="name">The case-sensitive name that's used in the placeholder.</param>
    /// <param name="read">
    /// A function that returns the value, or null if the request has none. It runs before the handler, can be called more than once per request, and
    /// must not read the body.
    /// </param>
    /// <returns>The same options instance, so that calls can be chained.</returns>
    /// <exception cref="ArgumentException"><paramref name="name"/> is empty, or a value with this name already exists.</exception>
    public LockingOptions AddValue(string name, Func<HttpContext, string?> read)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(read);
        if (!Values.TryAdd(name, read))
            throw new ArgumentException($"A value '{name}' already exists.", nameof(name));

        return this;
    }
}
