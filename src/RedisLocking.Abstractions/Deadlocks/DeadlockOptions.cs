namespace RedisLocking;

/// <summary>How a provider finds deadlocks, and which rules it applies to prevent them.</summary>
/// <remarks>
/// An async flow holds the leases that it has acquired itself, those that its callers held when it began, and those of
/// <see cref="ILockLeaseAccessor"/>. It does not hold a lease that another <c>async</c> method has acquired and returned.
/// </remarks>
public sealed class DeadlockOptions
{
    private readonly Setting<TimeSpan> _searchAfter = new();
    private readonly Setting<bool> _detect = new();
    private readonly Setting<bool> _quickVictim = new();

    /// <summary>
    /// How long a caller that holds other locks waits before it searches for a deadlock. Setting it changes the default of
    /// <see cref="QuickVictim"/>.
    /// </summary>
    /// <value>10 ms to 1 h. Default: 1 s. Ignored if <see cref="Detect"/> is false.</value>
    public TimeSpan SearchAfter
    {
        get => _searchAfter.Read(TimeSpan.FromSeconds(1));
        set => _searchAfter.Write(value);
    }

    /// <summary>
    /// Whether the provider searches for deadlocks. If false, the callers of a deadlock wait until their waits end. Setting
    /// it changes the default of <see cref="QuickVictim"/>.
    /// </summary>
    /// <value>Default: true.</value>
    public bool Detect
    {
        get => _detect.Read(true);
        set => _detect.Write(value);
    }

    /// <summary>
    /// Whether a cycle gets its victim as soon as it is found. This can end a wait that would have succeeded, for example if
    /// a flow has passed its lease to another task. If false, a cycle gets its victim just before its first wait would time
    /// out, or after 30 s if no wait has a limit.
    /// </summary>
    /// <value>
    /// Default: false, unless <see cref="Detect"/> or <see cref="SearchAfter"/> was set, in code or by configuration. Writing
    /// back a value that was just read does not set an option. Ignored if <see cref="Detect"/> is false.
    /// </value>
    public bool QuickVictim
    {
        get => _quickVictim.Read(_detect.IsSet || _searchAfter.IsSet);
        set => _quickVictim.Write(value);
    }

    /// <summary>
    /// What happens if a flow requests a lock that it has acquired and not released. <see cref="LockRuleAction.Refuse"/>
    /// throws <see cref="LockHeldByFlowException"/> at once. Choose it unless your code passes leases on to other tasks.
    /// </summary>
    /// <value>
    /// Default: null, which logs in development and allows the request elsewhere. Ignored under <c>RunAsync</c> and
    /// <c>[Locked]</c>, which always refuse the request.
    /// </value>
    public LockRuleAction? Recursion { get; set; }

    /// <summary>
    /// What happens if a flow is willing to wait for a lock that comes before one that it holds, by <see cref="Order"/>.
    /// <see cref="LockRuleAction.Refuse"/> throws <see cref="LockOrderException"/> at once, even if the lock is free.
    /// </summary>
    /// <value>Default: null, which refuses the request if <see cref="Order"/> has entries, and allows it otherwise.</value>
    public LockRuleAction? OutOfOrder { get; set; }

    /// <summary>
    /// The beginnings of names, in the order in which flows must take the locks: <c>["customer:", "order:"]</c>. The longest
    /// match counts, and other locks come last. Locks with the same place have the order of their names, as in
    /// <see cref="ILockProvider.AllOf"/>.
    /// </summary>
    /// <value>Different texts that are not empty. Default: none, which orders all locks by their names.</value>
    public IList<string> Order { get; set; } = [];
}
