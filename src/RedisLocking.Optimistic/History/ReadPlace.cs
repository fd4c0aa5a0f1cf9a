using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// How far a reader has read the history. If Redis has lost the changes of other entries there, a watch goes back to an earlier place.
/// The earliest is the last change that it has returned, or its beginning. So going back repeats no change.
/// </summary>
/// <param name="After">The reader has all changes of its range up to this position.</param>
/// <param name="Witness">A change that Redis still has if it has lost nothing before the position. Null if none is known.</param>
/// <param name="Earlier">The place to go back to. Null for the earliest.</param>
internal sealed record ReadPlace(ChangePosition After, ChangePosition? Witness, ReadPlace? Earlier = null)
{
    // Longer than a replica usually lags, and well below the minute for which a limit by number keeps a witness.
    private const long MicrosecondsBetweenPlaces = 10_000_000;

    public static ReadPlace At(ChangePosition after) => new(after, after.Witness());

    /// <summary>The place after reading on without a change of the range. It leads back over at most two places to the earliest.</summary>
    public ReadPlace MoveTo(ChangePosition reached, ChangePosition? witness)
    {
        if (!reached.IsAfter(After))
            return this;
        var earlier = Earlier switch
        {
            null => this,
            _ when After.Revision - Earlier.After.Revision < MicrosecondsBetweenPlaces => Earlier,
            { Earlier.Earlier: { } earliest } => this with { Earlier = Earlier with { Earlier = earliest } },
            _ => this,
        };
        return new ReadPlace(reached, witness, earlier);
    }
}
