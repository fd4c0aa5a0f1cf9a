using System.CommandLine;

namespace RedisLocking.Cli.Commands;

/// <summary>Creates the argument that selects locks by name prefix.</summary>
internal static class PrefixArgument
{
    public static Argument<string> Create() => new("prefix")
    {
        Description = "The prefix of the lock names. Wildcards are not supported (default: all locks)",
        Arity = ArgumentArity.ZeroOrOne,
    };
}
