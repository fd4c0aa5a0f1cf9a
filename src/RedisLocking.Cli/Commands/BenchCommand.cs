using System.CommandLine;
using RedisLocking.Cli.Measuring;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock bench</c>, which measures the latency of the store and recommends a TTL.</summary>
internal sealed class BenchCommand
{
    private static readonly TimeSpan DefaultDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(10);

    private readonly Option<string> _duration = new("--for") { Description = "How long to measure: up to 10m (default: 10s)", HelpName = "duration" };

    public Command Create(CommandHost host)
    {
        var command = new Command("bench", "Measures the round-trip and handoff latency of your Redis server, and recommends a TTL") { _duration };
        host.SetAction(command, async (parsed, backend, report) =>
        {
            var duration = CommonLeaseOptions.GetDuration(parsed, _duration, DefaultDuration);
            if (duration > MaxDuration)
                throw CommandException.Usage($"--for must be at most 10m, but is '{parsed.GetValue(_duration)}'.");
            var secondBackend = host.Connection.Open(parsed, report, host.Clock);
            await using (secondBackend.ConfigureAwait(false))
                return await MeasureAsync(new Bench(backend, secondBackend, host.Clock), duration, report).ConfigureAwait(false);
        });
        return command.WithExamples("redislock bench", "redislock bench --for 1m --json");
    }

    private static async Task<int> MeasureAsync(Bench bench, TimeSpan duration, Report report)
    {
        using var interruption = new Interruption();
        try
        {
            var measurement = await report.RunWithStatusAsync("measuring…", () => bench.MeasureAsync(duration, interruption.Token)).ConfigureAwait(false);
            report.WriteResult(measurement, MeasurementJson.Default.Measurement, () => measurement.Text);
            return ExitCodes.Success;
        }
        catch (OperationCanceledException) when (interruption.Token.IsCancellationRequested)
        {
            return interruption.ExitCode;
        }
    }
}
