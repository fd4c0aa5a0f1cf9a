using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>Provides what all commands share: the connection, the output and the error handling.</summary>
internal sealed class CommandHost(TimeProvider clock)
{
    private readonly Option<bool> _json = new("--json")
    {
        Description = "Write results to standard output and errors to standard error as JSON",
        Recursive = true,
    };

    public ConnectionOptions Connection { get; } = new();

    public TimeProvider Clock => clock;

    public IEnumerable<Option> Options => [.. Connection.Options, _json];

    public Report CreateReport(ParseResult parsed) => new(parsed.GetValue(_json), Console.Out, Console.Error);

    /// <summary>Sets the action of a command. The action receives the backend that the options specify.</summary>
    public void SetAction(Command command, Func<ParseResult, ILockBackend, Report, Task<int>> action) => SetAction(command, async (parsed, report) =>
    {
        var backend = Connection.Open(parsed, report, clock);
        await using (backend.ConfigureAwait(false))
            return await action(parsed, backend, report).ConfigureAwait(false);
    });

    /// <summary>Sets the action of a command that manages its connection itself.</summary>
    public void SetAction(Command command, Func<ParseResult, Report, Task<int>> action) => command.SetAction(async (parsed, _) =>
    {
        var report = CreateReport(parsed);
        try
        {
            return await action(parsed, report).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            return report.Fail(Failure.From(failure));
        }
    });
}
