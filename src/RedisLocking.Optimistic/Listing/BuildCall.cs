using System.Reflection;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Listing;

/// <summary>A call of <c>build.lua</c>, which can be repeated.</summary>
internal sealed class BuildCall(BuildStep step, string pattern, int slot, StoreKey place) : StoreCall(Builds, place.Name)
{
    private const int Restart = 0, Complete = 1;

    private static readonly CallKind Builds = new(RedisScript.LoadFrom(Assembly.GetExecutingAssembly(), "Listing/build.lua"), hasRevision: true, writes: false, maxCalls: 1);

    public override IReadOnlyList<StoreKey> Keys { get; } = [place];

    public override byte[] Arguments { get; } = Write(step, pattern, slot);

    /// <summary>Reads the answer: the next step, or null if the index is complete.</summary>
    public static BuildStep? Read(PartAnswer answer) => answer.NextNumber() switch
    {
        Restart => BuildStep.First,
        Complete => null,
        _ => new BuildStep(answer.NextText(), answer.NextNumber(), answer.NextText()),
    };

    private static byte[] Write(BuildStep step, string pattern, int slot)
    {
        var part = new PartWriter();
        part.Add(1);
        part.Add(step.Cursor);
        part.Add(step.Build);
        part.Add(step.Server);
        part.Add(pattern);
        part.Add(slot);
        return part.ToArray();
    }
}

/// <summary>A step of a scan.</summary>
/// <param name="Cursor">The cursor of SCAN. Empty for the first step.</param>
/// <param name="Build">The revision at which the build began.</param>
/// <param name="Server">The run id of the server that is scanned.</param>
internal sealed record BuildStep(string Cursor, long Build, string Server)
{
    public static BuildStep First { get; } = new("", 0, "");
}
