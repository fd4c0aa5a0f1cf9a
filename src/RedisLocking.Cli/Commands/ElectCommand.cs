using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Running;

namespace RedisLocking.Cli.Commands;

/// <summary>Implements <c>redislock elect --name N -- command</c>, which runs a command while this process is the leader.</summary>
internal sealed class ElectCommand
{
    public const string Name = "elect";

    private readonly Option<string> _name = new("--name", "-n")
    {
        Description = "The election's name: 1 to 1,024 bytes, any characters",
        HelpName = "name",
        Required = true,
    };

    private readonly Option<string> _value = new("--value")
    {
        Description = "The value that the leader publishes, such as its address: up to 64 KB (default: this machine's name)",
        HelpName = "text",
    };

    private readonly Option<bool> _once = new("--once")
    {
        Description = "Exit with 76 if the leadership is lost, and with 69 if the store does not respond, instead of retrying",
    };

    private readonly CommonLeaseOptions _leaseOptions = new();
    private readonly CommandOptions _commandOptions = new("redislock elect --name billing --value \"$HOSTNAME\" -- ./serve");

    public Command Create(CommandHost host)
    {
        var command = new Command(Name, "Waits to become the leader of an election, and runs a command while it is the leader")
        {
            _commandOptions.CommandArgument,
        };
        Option[] options = [_name, _value, .. _leaseOptions.Options, _commandOptions.GraceOption, _once];
        foreach (var option in options)
            command.Add(option);
        host.SetAction(command, (parsed, backend, report) => RunAsync(parsed, backend, report, host.Clock));
        return command.WithExamples(
            "redislock elect --name billing --value \"$HOSTNAME\" -- ./serve",
            "redislock elect --name billing --value http://10.0.0.7:8080 --ttl 10s --grace 3s -- ./serve --port 8080");
    }

    private async Task<int> RunAsync(ParseResult parsed, ILockBackend backend, Report report, TimeProvider clock)
    {
        if (OperatingSystem.IsWindows())
            throw CommandOptions.CreateWindowsNotSupportedException(Name);

        var request = _commandOptions.Read(parsed, ReadLockRequest);
        await TtlValidator.ValidateAsync(backend, request.Lock, clock).ConfigureAwait(false);
        using var run = new ElectedRun(backend, request, exitsOnFailure: parsed.GetValue(_once), report, clock);
        return await run.RunAsync().ConfigureAwait(false);
    }

    private LockRequest ReadLockRequest(ParseResult parsed)
    {
        var (ttl, owner) = _leaseOptions.Read(parsed);
        return new LockRequest(
            new LockName(parsed.GetRequiredValue(_name)), ttl, Timeout.InfiniteTimeSpan, owner, RequestKind.Leader,
            Value: parsed.GetValue(_value) ?? Environment.MachineName)
        {
            FailsOnLongOutage = parsed.GetValue(_once),
        };
    }
}
