namespace UserRegistration.Demonstration;

/// <summary>Represents the <c>Registration</c> configuration section. Its settings exist only to demonstrate race conditions.</summary>
public sealed class RegistrationOptions
{
    /// <summary>Gets or sets a value indicating whether registrations acquire the lock.</summary>
    /// <value>The default is true.</value>
    public bool UseLock { get; set; } = true;

    /// <summary>
    /// Gets or sets a value indicating whether the PostgreSQL or Redis store rejects writes from an instance that has lost its lock without
    /// detecting it. This option requires <see cref="UseLock"/>.
    /// </summary>
    /// <value>The default is true.</value>
    public bool UseFence { get; set; } = true;

    /// <summary>Gets or sets the delay between checking for a user and storing it, which simulates password hashing.</summary>
    /// <value>From 0 to 1 minute. The default is 0.</value>
    public TimeSpan ThinkTime { get; set; }
}
