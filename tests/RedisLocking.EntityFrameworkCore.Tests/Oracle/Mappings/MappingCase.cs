#if !EFCORE10
namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Mappings;

/// <summary>How the handler of a <see cref="MappingCase"/> is locked, and what precedes it.</summary>
internal enum MappingStyle
{
    Locked,

    /// <summary>The sender has counted a visit without saving it.</summary>
    LockedAfterChange,
    Fenced,

    /// <summary>A previous fenced handler has assigned a column, and has then failed.</summary>
    FencedAfterRollback,
}

/// <summary>Represents a scope that tracks a row, which a competitor might then change. A locked handler of that scope then changes one column.</summary>
/// <param name="IsInserted">Whether the scope has inserted the row, and therefore has its deferred values. Otherwise, it has queried the row.</param>
/// <param name="CompetitorColumn">The column that the competitor changes, or null.</param>
/// <param name="DiscardedColumn">The column that the failed handler assigns.</param>
/// <param name="HandlerColumn">The column that the handler changes.</param>
/// <param name="Style">How the handler is locked.</param>
/// <param name="UsesVariable">Whether the handler uses the object from before the lock, instead of querying it.</param>
/// <param name="WritesAllColumns">Whether the handler marks everything as modified, as <c>Update</c> does.</param>
internal sealed record MappingCase(
    bool IsInserted, Column? CompetitorColumn, Column DiscardedColumn, Column HandlerColumn, MappingStyle Style, bool UsesVariable, bool WritesAllColumns)
{
    /// <summary>Gets whether the handler might work with an outdated value, which is the only reason to reject it.</summary>
    public bool MayBeRejected => CompetitorColumn is not null && (Style is MappingStyle.LockedAfterChange || (Style is MappingStyle.Locked && UsesVariable));

    public static MappingCase Generate(MappedEntity mapping, int seed)
    {
        var random = SeededRandom.Create(stream: 16, seed);
        var styles = Enum.GetValues<MappingStyle>();
        return new MappingCase(
            IsInserted: random.Next(2) == 0,
            CompetitorColumn: random.Next(4) == 0 ? null : PickColumn(),
            DiscardedColumn: PickColumn(),
            HandlerColumn: PickColumn(),
            Style: styles[random.Next((uint)styles.Length)],
            UsesVariable: random.Next(3) == 0,
            WritesAllColumns: random.Next(2) == 0);

        Column PickColumn() => mapping.Columns[(int)random.Next((uint)mapping.Columns.Count)];
    }
}
#endif
