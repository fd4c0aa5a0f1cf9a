using System.CommandLine;

namespace RedisLocking.Cli.Commands;

/// <summary>Creates the argument that selects locks or jobs by name prefix.</summary>
internal static class PrefixArgument
{
    public static Argument<string> Create(string noun = "lock") => new("prefix")
    {
        Description = $"The prefix of the {noun} names. Wildcards are not supported (default: all {noun}s)",
        Arity = ArgumentArity.ZeroOrOne,
    };
}
