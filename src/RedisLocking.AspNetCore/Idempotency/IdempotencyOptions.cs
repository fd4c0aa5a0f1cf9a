using Microsoft.AspNetCore.Http;

namespace RedisLocking;

/// <summary>The policies of idempotent endpoints, and who their callers are.</summary>
public sealed class IdempotencyOptions
{
    private readonly Dictionary<string, IdempotencyPolicy> _policies = new(StringComparer.Ordinal);

    /// <summary>The policy used when none is named.</summary>
    /// <value>Default: a policy with its default values. Under <c>AddRedisLocks</c>, it requires no key, waits 30 s, and accepts 30 MB.</value>
    /// <exception cref="ArgumentNullException">The value is null.</exception>
    public IdempotencyPolicy DefaultPolicy
    {
        get;
        set
        {
            ArgumentNullException.ThrowIfNull(value);
            field = value;
        }
    } = new();

    /// <summary>
    /// Identifies the caller of a request. A key belongs to its caller, so two callers can use the same key without seeing each other's answers.
    /// </summary>
    /// <value>
    /// Default: null, which uses the claim <c>sub</c> or the name identifier, otherwise the name. All anonymous callers are one caller. A multi-tenant
    /// application can add its tenant here.
    /// </value>
    public Func<HttpContext, string>? Caller { get; set; }

    /// <summary>Keeps the answers of this application apart from those of others that use the same store, routes and keys.</summary>
    /// <value>
    /// Default: null, which uses the host's <c>ApplicationName</c>, usually the name of the entry assembly. Set it to the old name if you
    /// rename the application, or repeated requests run again.
    /// </value>
    public string? Application { get; set; }

    /// <summary>Adds a named policy, for <see cref="IdempotentAttribute.Policy"/>.</summary>
    /// <param name="name">The name. It must not be empty. Case matters.</param>
    /// <param name="policy">The policy.</param>
    /// <returns>These options, so that calls can be chained.</returns>
    /// <exception cref="ArgumentException"><paramref name="name"/> is empty, or a policy with this name already exists.</exception>
    public IdempotencyOptions AddPolicy(string name, IdempotencyPolicy policy)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(policy);
        return _policies.TryAdd(name, policy) ? this : throw new ArgumentException($"An idempotency policy '{name}' already exists.", nameof(name));
    }

    /// <exception cref="ArgumentException">There is no policy with this name, or a value of the attribute is out of range.</exception>
    internal IdempotencyPolicy For(IdempotentAttribute attribute)
    {
        var policy = attribute.Policy is null ? DefaultPolicy
            : _policies.TryGetValue(attribute.Policy, out var named) ? named
            : throw new ArgumentException($"There is no idempotency policy '{attribute.Policy}'; {(_policies.Count == 0 ? "none is named" : $"named are '{string.Join("', '", _policies.Keys.Order(StringComparer.Ordinal))}'")}.");
        if (attribute.ExplicitWait is < -1)
            throw new ArgumentException($"{nameof(IdempotentAttribute.WaitMilliseconds)} of [Idempotent] must be 0 or more, or -1 to wait until the first request ends; it is {attribute.ExplicitWait}.");
        return policy with
        {
            Key = attribute.Key ?? policy.Key,
            RequireKey = attribute.ExplicitRequireKey ?? policy.RequireKey,
            Wait = attribute.ExplicitWait is { } wait ? TimeSpan.FromMilliseconds(wait) : policy.Wait,
        };
    }
}
