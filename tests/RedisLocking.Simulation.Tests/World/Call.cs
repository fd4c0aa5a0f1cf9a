using RedisLocking.Scripting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>What a client sends.</summary>
/// <param name="Script">Null for the server's own compare-and-delete.</param>
/// <param name="Keys">Its keys.</param>
/// <param name="Arguments">Its arguments.</param>
/// <param name="HasText">Whether it carries the text of the script, and not only its hash.</param>
internal sealed record Call(RedisScript? Script, string[] Keys, string[] Arguments, bool HasText)
{
    public string Name => Script?.Name[..^".lua".Length] ?? "DELIFEQ";

    /// <summary>Whether the header of the script allows a second copy.</summary>
    public bool MayRepeat => Script?.Operation is "renew" or "leave" or "extend" or "stay" or "release" or "begin" or "keep";

    public IEnumerable<string> Ids => Arguments.Where(argument => argument.StartsWith("v1/", StringComparison.Ordinal));

    // The id of an answer's writer is random, and a seed must repeat its trace.
    private string[] Traced => Script?.Operation == "keep" ? Arguments[..4] : Arguments;

    public override string ToString() => $"{Name} {string.Join(' ', Traced.Where(argument => !argument.StartsWith("locks:", StringComparison.Ordinal)))}";
}
