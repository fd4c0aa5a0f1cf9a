using System.Reflection;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Listing;

/// <summary>Represents one step of an index build: an idempotent call of <c>build.lua</c> that adds scanned keys to the index.</summary>
/// <param name="keys">The key of the range, the key of the scan's progress, and the keys that the scan has found.</param>
/// <param name="step">The one-based number of the step.</param>
/// <param name="buildId">The build ID that the first step returned, or 0.</param>
/// <param name="isLast">Whether the scan is complete.</param>
internal sealed class IndexBuildCall(IReadOnlyList<StoreKey> keys, int step, long buildId, bool isLast) : StoreCall(BuildKind, keys[0].Name)
{
    private static readonly CallKind BuildKind = new(
        ServerScript.LoadFrom(Assembly.GetExecutingAssembly(), "Listing/build.lua"), hasRevision: true, writes: false, maxCalls: 1);

    public override IReadOnlyList<StoreKey> Keys => keys;

    public override MemoryGrowth Growth => new(keys.Sum(key => MemoryGrowth.EstimateForKey(key.Name)), IsIndex: true);

    public override byte[] Arguments
    {
        get
        {
            var part = new PartWriter();
            part.Add(keys.Count);
            part.Add(step);
            part.Add(buildId);
            part.Add(isLast ? 1 : 0);
            return part.ToArray();
        }
    }
}

/// <summary>Specifies the first number in a reply of <c>build.lua</c>.</summary>
internal enum BuildOutcome
{
    /// <summary>The build or some of its steps were lost, so it must be restarted.</summary>
    Restart,

    /// <summary>The index is complete.</summary>
    Complete,

    /// <summary>The scan must continue. The next number in the reply is the build ID.</summary>
    Continue,
}
