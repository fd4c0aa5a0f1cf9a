using RedisLocking.Scripting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Represents a call that a client sends to the server.</summary>
/// <param name="Script">The script, or null for the server's native compare-and-delete command.</param>
/// <param name="Keys">The keys of the call.</param>
/// <param name="Arguments">The arguments of the call.</param>
/// <param name="HasText">Whether the call includes the script text rather than only its hash.</param>
internal sealed record Call(ServerScript? Script, string[] Keys, string[] Arguments, bool HasText)
{
    public string Name => Script?.Name[..^".lua".Length] ?? "DELIFEQ";

    /// <summary>Gets a value indicating whether the simulation can deliver the call twice. Such a call must be idempotent.</summary>
    public bool MayRepeat => Script?.Operation is "renew" or "leave" or "extend" or "stay" or "release" or "begin" or "keep";

    /// <summary>Gets the arguments that start with a lease ID.</summary>
    public IEnumerable<string> Ids => Arguments.Where(SimulatedLeaseId.HasPrefix);

    // Omit the ID of a response's writer, which is random, because a seed must reproduce its trace.
    private string[] TracedArguments => Script?.Operation == "keep" ? Arguments[..4] : Arguments;

    public bool RefersTo(string leaseId) => Ids.Any(argument => SimulatedLeaseId.FromArgument(argument) == leaseId);

    public override string ToString() =>
        $"{Name} {string.Join(' ', TracedArguments.Where(argument => !argument.StartsWith("locks:", StringComparison.Ordinal)))}";
}
