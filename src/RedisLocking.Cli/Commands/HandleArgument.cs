using System.CommandLine;
using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Commands;

/// <summary>Reads a lease handle. A handle is a secret, so it can also be passed outside the command line, which other users can see in <c>ps</c>.</summary>
internal static class HandleArgument
{
    private const string Variable = "REDISLOCK_LEASE";
    private const string StandardInput = "-";

    public static Argument<string> Create() => new("handle")
    {
        Description = $"The handle that acquire printed, or - to read it from standard input (default: {Variable})",
        Arity = ArgumentArity.ZeroOrOne,
    };

    /// <summary>Reads the handle from the argument, standard input or the environment.</summary>
    /// <exception cref="CommandException">The handle is missing.</exception>
    public static string Read(ParseResult parsed, Argument<string> argument)
    {
        var handle = parsed.GetValue(argument) switch
        {
            StandardInput => Console.In.ReadLine()?.Trim(),
            null => Environment.GetEnvironmentVariable(Variable),
            var typed => typed,
        };
        return handle is { Length: > 0 }
            ? handle
            : throw CommandException.Usage($"the lease handle is missing. Pass it as an argument, on standard input (-), or in {Variable}.");
    }
}
