using System.Reflection;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Listing;

/// <summary>A call of <c>build.lua</c>, which can be repeated.</summary>
/// <param name="keys">The key of the range, the key of the scan's progress, and the keys that the scan has found.</param>
/// <param name="step">The number of the step, from 1.</param>
/// <param name="build">What the first step has returned, or 0.</param>
/// <param name="isLast">Whether the scan is complete.</param>
internal sealed class BuildCall(IReadOnlyList<StoreKey> keys, int step, long build, bool isLast) : StoreCall(Builds, keys[0].Name)
{
    private static readonly CallKind Builds = new(RedisScript.LoadFrom(Assembly.GetExecutingAssembly(), "Listing/build.lua"), hasRevision: true, writes: false, maxCalls: 1);

    public override IReadOnlyList<StoreKey> Keys => keys;

    public override Growth Growth => new(keys.Sum(key => Growth.OfKey(key.Name)), IsIndex: true);

    public override byte[] Arguments
    {
        get
        {
            var part = new PartWriter();
            part.Add(keys.Count);
            part.Add(step);
            part.Add(build);
            part.Add(isLast ? 1 : 0);
            return part.ToArray();
        }
    }
}

/// <summary>The first number of an answer of <c>build.lua</c>.</summary>
internal enum BuildOutcome
{
    /// <summary>The build or some of its steps are lost.</summary>
    BeginAgain,

    /// <summary>The index is complete.</summary>
    Complete,

    /// <summary>The scan goes on. The build follows.</summary>
    GoOn,
}
