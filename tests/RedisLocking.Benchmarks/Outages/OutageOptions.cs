namespace RedisLocking.Benchmarks.Outages;

/// <summary>Specifies what each request of the traffic does. The lowercase names are the values of <c>--workloads</c>.</summary>
internal enum Workload { Locked, Idempotent, MediatR, Store, Multiplexer, Service, Peer }

/// <summary>Specifies how Redis becomes unavailable. The lowercase names are the values of <c>--faults</c>.</summary>
internal enum Fault { Restart, Pause, Failover, Shard }

/// <summary>Represents the command-line options of the outage scenario. A null value selects the scenario's default.</summary>
internal sealed record OutageOptions
{
    public static readonly OutageOptions Default = new();

    public IReadOnlyList<Workload> Workloads { get; init; } = [Workload.Locked, Workload.Idempotent, Workload.Peer];

    public IReadOnlyList<Fault> Faults { get; init; } = [Fault.Restart, Fault.Pause, Fault.Failover];

    /// <summary>Gets the number of requests per second.</summary>
    public int? Rate { get; init; }

    public TimeSpan? WarmUp { get; init; }

    public TimeSpan? Downtime { get; init; }

    /// <summary>Gets the directory that receives the application's logs, or null to delete them.</summary>
    public string? LogDirectory { get; init; }
}
