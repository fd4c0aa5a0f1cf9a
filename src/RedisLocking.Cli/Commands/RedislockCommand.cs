using System.CommandLine;
using System.CommandLine.Parsing;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>Creates the root command with all subcommands, and runs it.</summary>
internal static class RedislockCommand
{
    public static RootCommand Create(CommandHost host)
    {
        var root = new RootCommand("Distributed locks for the command line. Runs commands while holding a lock, and shows who holds each lock.")
        {
            HelpName = "redislock",
        };
        foreach (var option in host.Options)
            root.Add(option);
        foreach (var command in CreateSubcommands(host))
            root.Add(command);
        return root;
    }

    /// <summary>Parses and runs a command line.</summary>
    /// <param name="arguments">The command-line arguments.</param>
    /// <param name="clock">The clock.</param>
    /// <returns>The exit code of the process.</returns>
    public static async Task<int> InvokeAsync(IReadOnlyList<string> arguments, TimeProvider clock)
    {
        var host = new CommandHost(clock);

        // Disable response files, so that an argument that starts with @ is used as it was typed.
        var parsed = Create(host).Parse(arguments, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (FindUsageError(parsed, arguments) is { } error)
            return FailWithUsage(host, parsed, ArgumentRedactor.Redact(error, parsed));

        // Disable the parser's signal handling. The run and elect commands forward signals, and acquire, watch, bench and doctor shut down gracefully.
        // A signal terminates any other command immediately.
        var configuration = new InvocationConfiguration { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false };
        return await parsed.InvokeAsync(configuration).ConfigureAwait(false);
    }

    private static string? FindUsageError(ParseResult parsed, IReadOnlyList<string> arguments)
    {
        var misplaced = PositionalArguments.FindMisplaced(parsed, arguments);
        var parserError = parsed.Errors is [var first, ..] ? first.Message : null;

        // For "list --password secret", the parser accepts the unknown option as the prefix, and would report its value.
        if (parsed.UnmatchedTokens.Count > 0)
            return misplaced ?? parserError;
        return parserError ?? misplaced;
    }

    private static int FailWithUsage(CommandHost host, ParseResult parsed, string message)
    {
        var error = CommandException.Usage($"{message} See '{GetHelpCommand(parsed.CommandResult)}'.");
        return host.CreateReport(parsed).Fail(Failure.From(error));
    }

    private static string GetHelpCommand(CommandResult result) =>
        result.Command is RootCommand ? "redislock --help" : $"redislock {result.Command.Name} --help";

    private static IEnumerable<Command> CreateSubcommands(CommandHost host) =>
    [
        new RunCommand().Create(host),
        new ElectCommand().Create(host),
        new AcquireCommand().Create(host),
        new RenewCommand().Create(host),
        new ReleaseCommand().Create(host),
        new ListCommand().Create(host),
        new WatchCommand().Create(host),
        new WaitsCommand().Create(host),
        new BreakCommand().Create(host),
        new JobsCommand().Create(host),
        new RetryCommand().Create(host),
        new TriggerCommand().Create(host),
        new BenchCommand().Create(host),
        new DoctorCommand().Create(host),
        CompletionsCommand.Create(host),
    ];
}
