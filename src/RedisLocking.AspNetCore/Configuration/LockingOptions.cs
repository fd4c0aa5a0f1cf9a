using Microsoft.AspNetCore.Http;

namespace RedisLocking;

/// <summary>How endpoints take their locks, and how requests are answered that do not get one.</summary>
public sealed class LockingOptions
{
    private readonly List<(string Name, LockPolicy Policy)> _policies = [];

    /// <summary>The policy of endpoints that do not name one. It becomes <see cref="LockPolicies.Default"/>, so MediatR requests use it too.</summary>
    /// <value>Default: null, which does not change <see cref="LockPolicies.Default"/>: no wait, and 503 if the store is down.</value>
    public LockPolicy? DefaultPolicy { get; set; }

    /// <summary>The status code of the response if somebody else holds the lock.</summary>
    /// <value>400 to 599. Default: 409 Conflict.</value>
    public int RejectionStatusCode { get; set; } = StatusCodes.Status409Conflict;

    /// <summary>
    /// Called for each refused request, before the response is written. Change <see cref="LockRejectedContext.ProblemDetails"/>,
    /// or write your own response. In that case, nothing else is written.
    /// </summary>
    /// <value>Default: null, which writes the problem details.</value>
    public Func<LockRejectedContext, CancellationToken, ValueTask>? OnRejected { get; set; }

    /// <summary>The largest body, in bytes, that a <c>{body:…}</c> placeholder is read from. A larger body is answered with 413.</summary>
    /// <remarks>With <see cref="LockPolicies.AcceptAnyValue"/>, it goes on to the binder, and the value that the handler gets names the lock.</remarks>
    /// <value>1 byte to 1 GB. Default: 65,536. Ignored by endpoints without such a placeholder. Forms have the limits of their own options.</value>
    public int MaxBodyBytes { get; set; } = 64 * 1024;

    internal IEnumerable<(string Name, LockPolicy Policy)> Policies => _policies;

    internal Dictionary<string, Func<HttpContext, string?>> Values { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Adds a function that gives the placeholder <c>{value:name}</c> its value, in the templates of endpoints and of the messages that they send.
    /// </summary>
    /// <param name="name">The name in the placeholder. It is case-sensitive.</param>
    /// <param name="read">Returns the value, or null if the request has none. It runs before the handler, and must not read the body.</param>
    /// <returns>These options, so that calls can be chained.</returns>
    /// <exception cref="ArgumentException"><paramref name="name"/> is empty, or a value with this name already exists.</exception>
    public LockingOptions AddValue(string name, Func<HttpContext, string?> read)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(read);
        return Values.TryAdd(name, read) ? this : throw new ArgumentException($"A value '{name}' already exists.", nameof(name));
    }

    /// <summary>Adds a named policy for <see cref="LockedAttribute.Policy"/>. It is added to <see cref="LockPolicies"/>, so MediatR requests can use it too.</summary>
    /// <param name="name">The name. It must not be empty, and it is case-sensitive.</param>
    /// <param name="policy">The policy.</param>
    /// <returns>These options, so that calls can be chained.</returns>
    /// <exception cref="ArgumentException"><paramref name="name"/> is empty.</exception>
    public LockingOptions AddPolicy(string name, LockPolicy policy)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(policy);
        _policies.Add((name, policy));
        return this;
    }
}
