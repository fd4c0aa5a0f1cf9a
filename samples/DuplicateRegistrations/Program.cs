using DuplicateRegistrations;
using DuplicateRegistrations.CommandLine;
using DuplicateRegistrations.Processes;
using DuplicateRegistrations.Registrations;
using DuplicateRegistrations.Reports;
using Spectre.Console;
using StackExchange.Redis;

const int Success = 0, Failure = 1, UsageError = 2, Stopped = 130;

JobOptions options;
try
{
    options = CommandLineParser.Parse(args);
}
catch (UsageException exception)
{
    Console.Error.WriteLine(exception.Message);
    Console.Error.WriteLine("Use --help to list the options.");
    return UsageError;
}

if (options.Help)
{
    Console.WriteLine(CommandLineParser.HelpText);
    return Success;
}

using var signals = new StopSignals();
try
{
    JobResult result;
    if (options.Json)
    {
        result = await Job.RunAsync(options, new NoProgress(), signals.Token);
        Console.WriteLine(JsonReport.Write(result));
    }
    else
    {
        result = await ProgressBars.ShowAsync(AnsiConsole.Console, options.Users, progress => Job.RunAsync(options, progress, signals.Token));
        ConsoleReport.Write(AnsiConsole.Console, result);
    }

    return result.WithLock.IsCorrect ? Success : Failure;
}
catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
{
    Console.Error.WriteLine("Canceled. All child processes were stopped.");
    return Stopped;
}
catch (Exception failure) when (failure is ChildFailedException or RedisUnreachableException or RedisException or RedisTimeoutException or HttpRequestException)
{
    Console.Error.WriteLine(failure.Message);
    return Failure;
}
