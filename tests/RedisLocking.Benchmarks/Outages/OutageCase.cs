namespace RedisLocking.Benchmarks.Outages;

/// <summary>Represents the conditions under which the workloads are compared.</summary>
/// <param name="Fault">How Redis becomes unavailable.</param>
/// <param name="Rate">The number of requests per second.</param>
/// <param name="WarmUp">How long the traffic runs before the fault.</param>
/// <param name="Downtime">How long Redis is unavailable.</param>
/// <param name="SteadyPeriod">How long all requests must succeed before the application is considered recovered.</param>
internal sealed record OutageCase(Fault Fault, int Rate, TimeSpan WarmUp, TimeSpan Downtime, TimeSpan SteadyPeriod)
{
    public string Title => FormattableString.Invariant($"{Fault}, {Downtime.TotalSeconds} s, {Rate:N0}/s").ToLowerInvariant();

    public string GetLogFileName(Workload workload) => $"{workload}-{Fault}-{Downtime.TotalSeconds}s-{Rate}.log".ToLowerInvariant();
}
