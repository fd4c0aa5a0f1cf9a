using System.Globalization;
using RedisLocking.Matrix.Tests.Cells;
using RedisLocking.Matrix.Tests.Oracle;

namespace RedisLocking.Matrix.Tests;

/// <summary>Runs the matrix once for all tests. <c>MATRIX_SEED</c> is the first seed, and <c>MATRIX_SEEDS</c> is the number of seeds.</summary>
public sealed class MatrixRun : IAsyncLifetime
{
    private readonly int _firstSeed = ReadSetting("MATRIX_SEED");
    private readonly int _seeds = ReadSetting("MATRIX_SEEDS");
    private int _applications;
    private int _endpoints;

    internal Report Report { get; } = new();

    internal string Seeds => $"MATRIX_SEED={_firstSeed} MATRIX_SEEDS={_seeds}";

    internal string Summary => $"{Seeds}: {_applications} applications, {_endpoints} endpoints, {Report.Summary}";

    public async ValueTask InitializeAsync()
    {
        foreach (var seed in Enumerable.Range(_firstSeed, _seeds))
        {
            var plans = new Sampler(seed).CreatePlans();
            _applications += plans.Count;
            _endpoints += plans.Sum(plan => plan.Endpoints.Count);

            // Applications with the same hosting model run sequentially, because FastEndpoints applications share static state.
            var plansByHosting = plans.GroupBy(plan => plan.Application.Hosting).Reverse();
            await Parallel.ForEachAsync(plansByHosting, async (plansOfHosting, _) =>
            {
                foreach (var plan in plansOfHosting)
                    await CompareAsync(plan);
            });
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task CompareAsync(Plan plan)
    {
        try
        {
            await new Comparison(plan, Report).RunAsync();
        }
        catch (Exception failure)
        {
            Report.RecordFailure(Fault.ComparisonThrows, plan.Application, failure.ToString());
        }
    }

    private static int ReadSetting(string name) => int.Parse(Environment.GetEnvironmentVariable(name) ?? "1", CultureInfo.InvariantCulture);
}
