using RedisLocking.Core.Locks.Elections;

namespace RedisLocking;

/// <summary>Options for a candidate in an election.</summary>
public sealed class LeaderElectionOptions
{
    private string _value = Environment.MachineName;

    /// <summary>The value that every process can read while this application leads, for example its address.</summary>
    /// <value>Up to 65,536 bytes of UTF-8. Default: the name of the machine.</value>
    /// <exception cref="ArgumentException">The value is too long or contains an unpaired surrogate.</exception>
    public string Value
    {
        get => _value;
        set => _value = LeaderValue.Validate(value);
    }

    /// <summary>TTL, longest hold and owner label of a leadership.</summary>
    /// <value>Default: null, which uses the provider's options.</value>
    public LeaseOptions? Lease { get; set; }

    /// <summary>The provider of the election, if the application has several.</summary>
    /// <value>The service key of an <see cref="ILockProvider"/>. Default: null, which uses the provider without a key.</value>
    public object? ProviderKey { get; set; }

    /// <summary>
    /// Whether the server campaigns only after <c>ApplicationStarted</c>. Turn it off if the start of the application waits for it, or
    /// never ends.
    /// </summary>
    /// <value>Default: true.</value>
    public bool WaitsForApplicationStart { get; set; } = true;
}
