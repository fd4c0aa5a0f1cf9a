namespace RedisLocking.Server.Configuration;

/// <summary>Provides the limits and general options in the <c>Service</c> section. They're validated at startup.</summary>
internal sealed class ServiceOptions
{
    public const string Section = "Service";

    /// <summary>Gets or sets the maximum time that a request can wait for a lock.</summary>
    /// <value>From zero to 10 minutes. The default is 1 minute. A request for a longer wait is rejected with 400.</value>
    public TimeSpan MaxWait { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>Gets or sets how many requests can wait for locks concurrently on this service instance.</summary>
    /// <value>From 1 to 100,000. The default is 10,000. Additional requests get 429, as do requests that exceed the memory limit for waiters.</value>
    public int MaxWaiting { get; set; } = 10_000;

    /// <summary>Gets or sets how many requests per second each API key can send to this service instance.</summary>
    /// <value>From 1 to 1,000,000. The default is 10,000. Additional requests are rejected with 429. Renewals and releases of held leases are exempt.</value>
    public int RequestsPerSecond { get; set; } = 10_000;

    /// <summary>
    /// Gets or sets the path under which a proxy exposes the service. Requests are accepted with and without it, and the <c>Location</c> of a
    /// lease starts with it.
    /// </summary>
    /// <value>A path such as <c>/tools/locks</c>. The default is null. A request's <c>X-Forwarded-Prefix</c> header takes precedence.</value>
    public string? PathBase { get; set; }

    /// <summary>
    /// Gets or sets how long requests are still served after SIGTERM while <c>/readyz</c> returns 503, so that load balancers detect the shutdown.
    /// </summary>
    /// <value>From zero to 5 minutes. The default is zero. Use 10 s for a load balancer that checks every 5 s.</value>
    public TimeSpan DrainDelay { get; set; }

    /// <summary>Gets or sets a value indicating whether the service can start without Redis, and store locks and values in its own memory.</summary>
    /// <value>The default is false. In Development, the service can always start without Redis. A connection string takes precedence.</value>
    public bool AllowInMemory { get; set; }
}
