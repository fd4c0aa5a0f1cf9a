using RedisLocking.Benchmarks.Bursts;
using RedisLocking.Benchmarks.CommandLine;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Outages;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Requests;
using RedisLocking.Benchmarks.Scenarios;
using RedisLocking.Benchmarks.Workers;
using StackExchange.Redis;

const int Success = 0, Failure = 1, InvalidUsage = 2, Stopped = 130;

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, eventArgs) =>
{
    // Worker processes also receive Ctrl+C, but exit only when their input closes. This process exits after it has cleaned up.
    eventArgs.Cancel = true;
    stop.Cancel();
};

if (args is [WorkerProgram.Verb])
{
    await WorkerProgram.RunAsync(Console.In, Console.Out);
    return Success;
}

if (args is [StartupApp.Verb, var variant, var redis])
{
    await StartupApp.RunAsync(Enum.Parse<StartupVariant>(variant), redis, Console.Out);
    return Success;
}

if (args is [OutageApp.Verb, var workload, .. var settings])
{
    await OutageApp.RunAsync(Enum.Parse<Workload>(workload), settings);
    return Success;
}

if (args is [SignUpApp.Verb, var guard, var work, .. var hostSettings])
{
    await SignUpApp.RunAsync(Enum.Parse<SignUpGuard>(guard), Enum.Parse<SignUpWork>(work), hostSettings);
    return Success;
}

IScenario[] scenarios =
[
    new ConflictScenario(), RegistrationScenario.Readme, RegistrationScenario.Variants,
#if EFCORE10
    RegistrationScenario.MariaDb,
#endif
    new PairScenario(), ContentionScenario.Mutex, ContentionScenario.Semaphore, ContentionScenario.ReadWrite,
    new ArrivalsScenario(), new HandoffScenario(), new IdleScenario(), new FailedAcquireScenario(), new HeldScenario(),
    new MultiScenario(), new CartScenario(), new DeadlockScenario(), new QuorumScenario(), new ListScenario(),
    new RequestScenario(), new ServiceScenario(), new OptimisticScenario(), new HistoryScenario(),
    new WatchesScenario(), new FencingScenario(), new MicroScenario(), new StartupScenario(),
    new OutageScenario(Console.Error), new BurstScenario(),
];
string[] names = [.. scenarios.Select(scenario => scenario.Name)];

BenchmarkOptions options;
ResultPage? page;
try
{
    options = CommandLineParser.Parse(args, names);
    page = options.Page is { } path ? ResultPage.Open(path, options.Scenarios) : null;
}
catch (UsageException usageError)
{
    Console.Error.WriteLine(usageError.Message);
    Console.Error.WriteLine("--help lists scenarios and options.");
    return InvalidUsage;
}

if (options.Help)
{
    Console.WriteLine(CommandLineParser.GetHelpText(scenarios));
    return Success;
}

IReport report = options.Json ? new JsonReport(Console.Out) : new TableReport(Console.Out, Console.Error);
try
{
    await using var run = await BenchmarkRun.StartAsync(options, stop.Token);
    var chosen = scenarios.Where(scenario => options.Scenarios.Contains(scenario.Name));
    var succeeded = await new ScenarioRunner(run, report, page, Console.Error).RunAsync(chosen);
    return succeeded ? Success : Failure;
}
catch (Exception failure) when (stop.IsCancellationRequested)
{
    Console.Error.WriteLine(failure is OperationCanceledException ? "Stopped." : $"Stopped: {failure.Message}");
    return Stopped;
}
catch (RedisConnectionException unreachable)
{
    Console.Error.WriteLine($"Cannot connect to Redis at {options.Redis ?? "the private server's port"}: {unreachable.Message}");
    return Failure;
}
catch (Exception failure)
{
    Console.Error.WriteLine(failure);
    return Failure;
}
