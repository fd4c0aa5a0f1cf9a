namespace RedisLocking.Server.Configuration;

/// <summary>The limits in the section <c>Service</c>, and how the service stops. They are checked at startup, and the message names the option.</summary>
internal sealed class ServiceOptions
{
    public const string Section = "Service";

    /// <summary>The longest time that a request may wait for a lock.</summary>
    /// <value>0 to 10 min. Default: 1 min. A longer wait is refused with 400.</value>
    public TimeSpan MaxWait { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How many requests may wait for locks on this replica at the same time.</summary>
    /// <value>1 to 100,000. Default: 10,000. Further requests get 429, as do requests that exceed the memory limit for waiters.</value>
    public int MaxWaiting { get; set; } = 10_000;

    /// <summary>How many requests per second each API key may send to this replica. Callers without a key may send a hundredth of it.</summary>
    /// <value>1 to 1,000,000. Default: 10,000. More are refused with 429.</value>
    public int RequestsPerSecond { get; set; } = 10_000;

    /// <summary>The path under which a proxy serves the service, if there is one. Requests with and without it are accepted, and the <c>Location</c> of a lease begins with it.</summary>
    /// <value>A path such as <c>/tools/locks</c>. Default: none. <c>X-Forwarded-Prefix</c> of a request takes precedence.</value>
    public string? PathBase { get; set; }

    /// <summary>How long requests are served after SIGTERM while <c>/readyz</c> answers 503, so that load balancers notice it.</summary>
    /// <value>0 to 5 min. Default: 0. Use 10 s for a load balancer that checks every 5 s.</value>
    public TimeSpan DrainDelay { get; set; }
}
