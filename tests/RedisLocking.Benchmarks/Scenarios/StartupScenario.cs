using System.Diagnostics;
using System.Globalization;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Requests;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures the CPU time of a new process until an application with 500 endpoints has served its first request.</summary>
internal sealed class StartupScenario : IScenario
{
    public string Name => "startup";

    public string Summary => "CPU time to start an application with 500 endpoints";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(40);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        var variants = Enum.GetValues<StartupVariant>();
        var times = variants.ToDictionary(variant => variant, _ => new List<double>());
        var rounds = run.Options.Quick ? 1 : run.Options.Rounds;
        for (var round = 0; round < rounds; round++)
        {
            foreach (var variant in variants)
                times[variant].Add(await MeasureAsync(variant, run));
        }

        yield return new Measurement(Name, $"{StartupApp.Endpoints} endpoints without attributes", "CPU ms")
            .Add("AddRedisLocks", times[StartupVariant.WithoutAttributes])
            .Add("without the library", times[StartupVariant.WithoutLibrary]);
        yield return new Measurement(Name, $"{StartupApp.Endpoints} endpoints with AddRedisLocks", "CPU ms")
            .Add($"{StartupApp.LockedEndpoints} are locked", times[StartupVariant.WithAttributes])
            .Add("none is locked", times[StartupVariant.WithoutAttributes]);
    }

    private static async Task<double> MeasureAsync(StartupVariant variant, BenchmarkRun run)
    {
        // With 'dotnet run', the process is this program's executable. With 'dotnet X.dll', it's the dotnet host, which needs the assembly's path.
        var program = Environment.ProcessPath ?? throw new InvalidOperationException("The path of this program is not known.");
        string[] hostArguments = Path.GetFileNameWithoutExtension(program) == "dotnet" ? [Environment.GetCommandLineArgs()[0]] : [];
        var start = new ProcessStartInfo(program, [.. hostArguments, StartupApp.Verb, variant.ToString(), run.Endpoint]) { RedirectStandardOutput = true };

        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync(run.Stop);
        await process.WaitForExitAsync(run.Stop);
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"The application '{variant}' exited with code {process.ExitCode}.");
        return double.Parse(output, CultureInfo.InvariantCulture);
    }
}
