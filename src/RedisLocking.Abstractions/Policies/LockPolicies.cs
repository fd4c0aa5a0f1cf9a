namespace RedisLocking;

/// <summary>
/// The named lock policies of an application. Endpoints and MediatR requests read them from the same options, so one
/// policy serves both: <c>services.Configure&lt;LockPolicies&gt;(policies =&gt; policies.Add("patient", …))</c>.
/// </summary>
public sealed class LockPolicies
{
    private readonly Dictionary<string, LockPolicy> _named = new(StringComparer.Ordinal);

    /// <summary>The policy used when none is named.</summary>
    /// <value>Default: does not wait, refuses the request if the store does not answer, and signals a lost lease.</value>
    /// <exception cref="ArgumentNullException">The value is null.</exception>
    public LockPolicy Default
    {
        get;
        set
        {
            ArgumentNullException.ThrowIfNull(value);
            field = value;
        }
    } = new();

    /// <summary>
    /// Whether the application validates its requests, and <c>[Locked]</c> does not. A missing value then means
    /// <see cref="WhenValueIsMissing.Proceed"/>, unless the policy or the attribute says otherwise. A body that cannot be read goes on to the
    /// binder, and no value is refused for its characters or its length.
    /// </summary>
    /// <value>Default: false. <c>AddRedisLocks</c> sets it.</value>
    public bool AcceptAnyValue { get; set; }

    /// <summary>The names of all named policies.</summary>
    public IReadOnlyCollection<string> Names => _named.Keys;

    /// <summary>Adds a named policy.</summary>
    /// <param name="name">The name. It must not be empty. Case matters.</param>
    /// <param name="policy">The policy.</param>
    /// <returns>This object, so that calls can be chained.</returns>
    /// <exception cref="ArgumentException"><paramref name="name"/> is empty, or a policy with this name already exists.</exception>
    public LockPolicies Add(string name, LockPolicy policy)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(policy);
        return _named.TryAdd(name, policy) ? this : throw new ArgumentException($"A lock policy '{name}' already exists.", nameof(name));
    }

    /// <summary>Gets a policy by its name. Null returns <see cref="Default"/>.</summary>
    /// <exception cref="ArgumentException">There is no policy with this name. The message lists the existing ones.</exception>
    public LockPolicy Get(string? name)
    {
        if (name is null)
            return Default;
        return _named.TryGetValue(name, out var policy)
            ? policy
            : throw new ArgumentException($"There is no lock policy '{name}'. {FormatRemedy(name)}", nameof(name));
    }

    /// <summary>Gets the policy that the attribute names, with the attribute's own values in place of the policy's.</summary>
    /// <exception cref="ArgumentException">
    /// There is no policy with this name, or a value of the attribute is out of range or contradicts the policy.
    /// </exception>
    public LockPolicy For(LockedAttribute attribute)
    {
        ArgumentNullException.ThrowIfNull(attribute);
        var policy = Get(attribute.Policy);
        if (attribute.Wait is { } wait)
            policy = Override(nameof(LockedAttribute.WaitMilliseconds), "0 or more, or -1 to wait until the lock is free", wait, () => policy with { Wait = wait });
        if (attribute.Ttl is { } ttl)
            policy = Override(nameof(LockedAttribute.TtlMilliseconds), "between 100 (100 ms) and 86,400,000 (24 h)", ttl, () => policy with { Ttl = ttl });
        if (attribute.OwnMinHold is { } minHold)
            policy = Override(nameof(LockedAttribute.MinHoldMilliseconds), "between 0 and 86,400,000 (24 h)", minHold, () => policy with { MinHold = minHold });
        if (attribute.OwnWhenValueIsMissing is { } whenMissing)
            policy = policy with { WhenValueIsMissing = whenMissing };
        if (AcceptAnyValue && !policy.MissingValueChoice.IsMade)
            policy = policy with { WhenValueIsMissing = WhenValueIsMissing.Proceed };
        return attribute.OwnMode is null && attribute.OwnPermits is null ? policy : WithKind(policy, attribute);
    }

    private string FormatRemedy(string name)
    {
        var registration = $"builder.Services.Configure<LockPolicies>(policies => policies.Add(\"{name}\", new LockPolicy {{ … }}))";
        if (_named.Count == 0)
            return $"Register it with {registration}.";

        var registered = string.Join(", ", _named.Keys.Order(StringComparer.Ordinal).Select(static known => $"'{known}'"));
        return $"Use one of the registered policies ({registered}), or register it with {registration}.";
    }

    // The mutex comes first, so that an attribute can change the policy's kind of lock without a contradiction in
    // between.
    private static LockPolicy WithKind(LockPolicy policy, LockedAttribute attribute)
    {
        try
        {
            return policy with { Mode = LockMode.Exclusive } with { Permits = attribute.OwnPermits ?? policy.Permits } with { Mode = attribute.OwnMode ?? policy.Mode };
        }
        catch (ArgumentOutOfRangeException outOfRange)
        {
            throw new ArgumentException($"{outOfRange.ParamName} of [Locked] must be {(outOfRange.ParamName == nameof(LockPolicy.Permits) ? "1 to 1,000,000, or 0 for no semaphore" : $"one of {string.Join(", ", Enum.GetNames<LockMode>())}")}; it is {outOfRange.ActualValue}.", outOfRange);
        }
        catch (ArgumentException bothKinds)
        {
            throw new ArgumentException($"{bothKinds.Message} They are those of [Locked] and of its policy.", bothKinds);
        }
    }

    // The policy knows the range, but the user set a property of the attribute, so the message names that property.
    private static LockPolicy Override(string property, string allowed, TimeSpan value, Func<LockPolicy> change)
    {
        try
        {
            return change();
        }
        catch (ArgumentOutOfRangeException outOfRange)
        {
            throw new ArgumentException($"{property} of [Locked] must be {allowed}; it is {value.TotalMilliseconds}.", outOfRange);
        }
    }
}
