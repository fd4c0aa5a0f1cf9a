namespace RedisLocking.Benchmarks.Reporting;

/// <summary>Prints measurements, either individually or at the end of each scenario.</summary>
internal interface IReport
{
    void Begin(string scenario);

    void Add(Measurement measurement);

    void End(string scenario, IReadOnlyList<Measurement> measurements);
}
