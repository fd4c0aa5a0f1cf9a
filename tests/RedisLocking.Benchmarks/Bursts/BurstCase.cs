namespace RedisLocking.Benchmarks.Bursts;

/// <summary>Specifies what protects the sign-up endpoint.</summary>
internal enum SignUpGuard { None, Mutex, Permit, TwoNames, MediatR, Idempotent, Peer }

/// <summary>Specifies how the sign-up handler occupies its thread.</summary>
internal enum SignUpWork { Hashing, Blocking }

/// <summary>Represents the conditions under which the guards are compared.</summary>
/// <param name="Title">The name of the case.</param>
/// <param name="Work">What the handler does.</param>
/// <param name="Rate">The number of users that arrive each second.</param>
/// <param name="Duration">The time during which users arrive.</param>
internal sealed record BurstCase(string Title, SignUpWork Work, int Rate, TimeSpan Duration)
{
    /// <summary>Gets the number of concurrent requests that each user sends.</summary>
    public int Clicks { get; init; } = 1;

    /// <summary>Gets a value indicating whether the burst starts as soon as the application listens, without a warm-up.</summary>
    public bool IsCold { get; init; }

    public IReadOnlyList<SignUpGuard> Guards { get; init; } = Enum.GetValues<SignUpGuard>();

    public int UserCount => (int)(Rate * Duration.TotalSeconds);
}
