using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic.History;

/// <summary>
/// Represents how far a reader has read the history. Cursors form a chain, so that a watch can rewind to an earlier cursor if Redis loses changes
/// that the watch has skipped because they were outside its key range. The chain starts at the last change that the watch returned, or at the
/// position where the watch started, so rewinding never returns a change twice.
/// </summary>
/// <param name="After">The position up to which the reader has received all changes in its key range.</param>
/// <param name="Witness">
/// A change that is used to detect data loss: Redis still has it if nothing before the position was lost. Null if no such change is known.
/// </param>
/// <param name="Earlier">The cursor to rewind to, or null if this is the earliest cursor.</param>
internal sealed record ReadCursor(ChangePosition After, ChangePosition? Witness, ReadCursor? Earlier = null)
{
    // The minimum distance between intermediate cursors. Revisions are Unix times in microseconds. The distance is longer than the typical
    // replication lag, and well below the minute for which MaxVersions retains a witness.
    private const long MicrosecondsBetweenCursors = 10_000_000;

    public static ReadCursor At(ChangePosition after) => new(after, after.GetWitness());

    /// <summary>
    /// Returns a cursor for the position at which a read ended. The reader's key range must have no change between this cursor and that position.
    /// The new cursor links to the earliest cursor through at most two intermediate cursors.
    /// </summary>
    public ReadCursor MoveTo(ChangePosition reached, ChangePosition? witness)
    {
        if (!reached.IsAfter(After))
            return this;
        return new ReadCursor(reached, witness, GetRewindTarget());
    }

    // Returns the cursor to which the successor of this cursor rewinds.
    private ReadCursor GetRewindTarget()
    {
        if (Earlier is null)
            return this;

        var isCloseToEarlier = After.Revision - Earlier.After.Revision < MicrosecondsBetweenCursors;
        if (isCloseToEarlier)
            return Earlier;

        // If the chain is full, remove the older of the two intermediate cursors.
        if (Earlier.Earlier?.Earlier is { } earliest)
            return this with { Earlier = Earlier with { Earlier = earliest } };
        return this;
    }
}
