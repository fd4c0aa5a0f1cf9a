using RedisLocking.Core.Locks.Elections;

namespace RedisLocking;

/// <summary>Provides options for a candidate in a leader election.</summary>
public sealed class LeaderElectionOptions
{
    private string _value = Environment.MachineName;

    /// <summary>Gets or sets the value that every process can read while this instance is the leader, such as its address.</summary>
    /// <value>Up to 65,536 bytes of UTF-8. The default is the machine name.</value>
    /// <exception cref="ArgumentException">The value is too long or contains an unpaired surrogate.</exception>
    public string Value
    {
        get => _value;
        set => _value = LeaderValue.Validate(value);
    }

    /// <summary>Gets or sets the options for the leader's lease, such as its TTL, maximum hold time and owner label.</summary>
    /// <value>The default is null, which uses the provider's options.</value>
    public LeaseOptions? Lease { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether contexts with <c>AddFence</c> check the service's fencing token. Set it to false if the service uses a
    /// read-only database role.
    /// </summary>
    /// <value>The default is true.</value>
    public bool IsFenced { get; set; } = true;

    /// <summary>Gets or sets the service key of the provider to use, if the application has multiple providers.</summary>
    /// <value>The default is null, which uses the provider without a key.</value>
    /// <remarks>The service key of an <see cref="ILockProvider"/>.</remarks>
    public object? ProviderKey { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether this instance campaigns only after <c>ApplicationStarted</c>. Set it to false if application
    /// startup waits for the election or never completes.
    /// </summary>
    /// <value>The default is true.</value>
    /// <remarks>A warning is logged if the application hasn't started after 30 seconds.</remarks>
    public bool WaitsForApplicationStart { get; set; } = true;
}
