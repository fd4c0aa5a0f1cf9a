using System.Globalization;
using System.Net;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Outages;
using RedisLocking.Benchmarks.Scenarios;

namespace RedisLocking.Benchmarks.CommandLine;

internal static class CommandLineParser
{
    private const string All = "all";
    private const int MaxRounds = 100;
    private const int MaxWorkers = 4096;
    private const int MaxLatencyMilliseconds = 100;
    private const int MaxRate = 10_000;
    private const int MaxSeconds = 600;

    private static readonly string[] ScenariosWithCaseFilter =
        ["conflicts", "registration", "variants", "mariadb", "pair", "mutex", "semaphore", "rw", "carts", "request", "burst"];

    public static string GetHelpText(IReadOnlyList<IScenario> scenarios) => $"""
        Compares RedisLocking with other packages and raw Redis commands, in alternating rounds.

        Usage: dotnet run -c Release --project tests/RedisLocking.Benchmarks -- SCENARIO… [options]

          {All,-14}{FormatDuration(scenarios.Sum(scenario => scenario.EstimatedDuration.TotalSeconds))}  everything below
        {string.Join(Environment.NewLine, scenarios.Select(FormatScenario))}

          --redis HOST:PORT  use this standalone Redis, under keys of this run (default: the redis-server of the PATH, started privately)
          --case TITLE       run only the case with this title, in {string.Join(", ", ScenariosWithCaseFilter)}
          --latency MS       time added to a round trip in network cases    (1 to 100, default 1)
          --rounds N         number of rounds for each participant          (1 to 100, default 4)
          --workers N,N,…    concurrency levels (1 to 4096 each), in pair, request and service (default 1,64), refuse (default 1),
                             and registration, variants and mariadb (default 1,32)
          --quick            shorter rounds: shows that everything runs, not how fast
          --json             print one JSON object per line and nothing else
          --page FILE        also replace the tables of these scenarios in a Markdown page
          --help             print this

        Options of {OutageScenario.ScenarioName}, which always starts private Redis servers and measures each row once:
          --workloads A,B,…  {FormatNames<Workload>()} (default locked,idempotent,peer)
          --faults A,B,…     {FormatNames<Fault>()} (default restart,pause,failover)
          --rate N           requests per second                            (1 to 10000, default 1000, or 500 for idempotent and service)
          --downtime S       seconds for which Redis is unavailable         (1 to 600, default 9)
          --warm-up S        seconds of traffic before the fault            (1 to 600, default 20)
          --logs DIRECTORY   save the application's log of each row

        The durations are estimates for two cores. tests/RedisLocking.Benchmarks/README.md explains the results.
        Exit code: 0 measured; 1 something failed; 2 the options are wrong; 130 stopped by Ctrl+C.
        """;

    public static BenchmarkOptions Parse(IReadOnlyList<string> arguments, IReadOnlyCollection<string> scenarios)
    {
        var options = new BenchmarkOptions { Help = arguments.Count == 0 };
        var remaining = new Queue<string>(arguments);
        while (remaining.TryDequeue(out var argument))
        {
            options = argument switch
            {
                "--redis" => options with { Redis = ReadEndpoint(argument, remaining) },
                "--case" => options with { Case = ReadValue(argument, remaining) },
                "--latency" => options with { Latency = ParseLatency(argument, ReadValue(argument, remaining)) },
                "--rounds" => options with { Rounds = ParseNumber(argument, ReadValue(argument, remaining), MaxRounds) },
                "--workers" => options with { Workers = ParseWorkers(argument, ReadValue(argument, remaining)) },
                "--quick" => options with { Quick = true },
                "--page" => options with { Page = ReadValue(argument, remaining) },
                "--json" => options with { Json = true },
                "--help" or "-h" or "-?" => options with { Help = true },
                All => options with { Scenarios = [.. scenarios] },
                _ when scenarios.Contains(argument) => options with { Scenarios = [.. options.Scenarios, argument] },
                _ => options with { Outage = ParseOutageOption(options.Outage, argument, remaining) },
            };
        }

        if (options.Scenarios.Count == 0 && !options.Help)
            throw new UsageException($"Specify a scenario, or '{All}'.");
        ValidateCombination(options, hasLatency: arguments.Contains("--latency"));
        return options;
    }

    private static OutageOptions ParseOutageOption(OutageOptions options, string argument, Queue<string> remaining) => argument switch
    {
        "--workloads" => options with { Workloads = ParseNames<Workload>(argument, ReadValue(argument, remaining)) },
        "--faults" => options with { Faults = ParseNames<Fault>(argument, ReadValue(argument, remaining)) },
        "--rate" => options with { Rate = ParseNumber(argument, ReadValue(argument, remaining), MaxRate) },
        "--downtime" => options with { Downtime = ParseSeconds(argument, ReadValue(argument, remaining)) },
        "--warm-up" => options with { WarmUp = ParseSeconds(argument, ReadValue(argument, remaining)) },
        "--logs" => options with { LogDirectory = ReadValue(argument, remaining) },
        _ => throw new UsageException($"'{argument}' is neither an option nor a scenario."),
    };

    private static void ValidateCombination(BenchmarkOptions options, bool hasLatency)
    {
        var hasCase = options.Case is not null;
        if (hasCase && options.Scenarios.Except(ScenariosWithCaseFilter).Any())
            throw new UsageException($"--case supports only these scenarios: {string.Join(", ", ScenariosWithCaseFilter)}.");
        if (options.Page is not null && (hasCase || hasLatency))
            throw new UsageException("--page records all cases at the default latency, so it cannot be combined with --case or --latency.");
        if (hasLatency && options.Redis is { } endpoint && !LatencyProxy.IsLocal(endpoint))
            throw new UsageException("--latency requires a Redis server on localhost or 127.0.0.1.");
        if (options.Outage != OutageOptions.Default && !options.Scenarios.Contains(OutageScenario.ScenarioName))
            throw new UsageException($"--workloads, --faults, --rate, --downtime, --warm-up and --logs require the {OutageScenario.ScenarioName} scenario.");
    }

    private static T[] ParseNames<T>(string option, string text)
        where T : struct, Enum
    {
        var names = text.Split(',');
        if (names.Except(Enum.GetNames<T>(), StringComparer.OrdinalIgnoreCase).Any())
            throw new UsageException($"{option} accepts {FormatNames<T>()}, not '{text}'.");
        return [.. names.Select(name => Enum.Parse<T>(name, ignoreCase: true)).Distinct()];
    }

    private static string FormatNames<T>()
        where T : struct, Enum => string.Join(", ", Enum.GetNames<T>()).ToLowerInvariant();

    private static TimeSpan ParseSeconds(string option, string text) => TimeSpan.FromSeconds(ParseNumber(option, text, MaxSeconds));

    private static TimeSpan ParseLatency(string option, string text) => TimeSpan.FromMilliseconds(ParseNumber(option, text, MaxLatencyMilliseconds));

    private static string FormatScenario(IScenario scenario) =>
        $"  {scenario.Name,-14}{FormatDuration(scenario.EstimatedDuration.TotalSeconds)}  {scenario.Summary}";

    private static int[] ParseWorkers(string option, string text) => [.. text.Split(',').Select(number => ParseNumber(option, number, MaxWorkers))];

    private static string FormatDuration(double seconds) => seconds < 100 ? $"{seconds,3:N0} s  " : $"{seconds / 60,3:N0} min";

    private static int ParseNumber(string option, string text, int max) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max
            ? number
            : throw new UsageException($"{option} accepts integers from 1 to {max}, not '{text}'.");

    private static string ReadEndpoint(string option, Queue<string> remaining)
    {
        var text = ReadValue(option, remaining);
        var colon = text.LastIndexOf(':');
        var isEndpoint = colon > 0
            && !text.AsSpan().ContainsAny(", =")
            && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port is >= 1 and <= IPEndPoint.MaxPort;
        return isEndpoint ? text : throw new UsageException($"{option} must be HOST:PORT, as in 127.0.0.1:6379, not '{text}'.");
    }

    private static string ReadValue(string option, Queue<string> remaining) =>
        remaining.TryDequeue(out var value) && !value.StartsWith("--", StringComparison.Ordinal)
            ? value
            : throw new UsageException($"{option} needs a value.");
}
