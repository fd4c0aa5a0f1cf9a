namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Histories;

/// <summary>What the sender loads without a lock.</summary>
internal enum Load
{
    Articles,
    ArticlesWithCollections,
    LinesWithArticles,
    CustomersWithFavorites,
    TagsWithArticles,
}

/// <summary>What a request changes. Handlers make only the first four changes.</summary>
internal enum Change
{
    Buy,
    Extend,
    IncreaseQuantity,
    Visit,
    SoftDeleteArticle,
    DeleteArticle,
    SoftDeleteTag,
    AddLine,
    MoveLine,
    DeleteLine,
    ChangeFavorite,
}

/// <summary>How a handler gets the entity that it changes.</summary>
internal enum Lookup
{
    Find,
    Query,
    QueryWithIncludes,

    /// <summary>It reads the entity inside a loop over a query with includes.</summary>
    StreamWithIncludes,

    /// <summary>It reads the entity inside the projection of a query with includes.</summary>
    ProjectionWithIncludes,

    /// <summary>It uses the object that the sender has loaded, if there is one.</summary>
    Variable,
}

internal enum LockStyle
{
    Locked,
    LockedWithLateSave,
    Fenced,
    RunWithFence,
}

/// <summary>Represents one step of a history. A row number is 1 or 2.</summary>
internal abstract record HistoryStep
{
    private const int StepCount = 12;

    public static List<HistoryStep> Generate(int seed)
    {
        var random = SeededRandom.Create(stream: 6, seed);

        // The forms of a query with includes share one position, so that variables, which cause the rejections, remain frequent.
        Lookup[] withIncludes = [Lookup.QueryWithIncludes, Lookup.StreamWithIncludes, Lookup.ProjectionWithIncludes];
        Lookup[] lookups = [Lookup.Find, Lookup.Query, withIncludes[seed % withIncludes.Length], Lookup.Variable];
        return [new SenderLoads(Pick<Load>()), .. Enumerable.Range(0, StepCount).Select(_ => Next())];

        HistoryStep Next() => random.Next(10) switch
        {
            0 or 1 => new SenderLoads(Pick<Load>()),
            2 or 3 => new CompetitorChanges(Pick<Change>(), PickRow()),
            4 or 5 => new CompetitorChanges(PickHandlerChange(), PickRow()),
            _ => new HandlerChanges(PickHandlerChange(), PickRow(), PickLookup(), Pick<LockStyle>(), WritesAllColumns: random.Next(3) == 0),
        };

        int PickRow() => random.Next(4) == 0 ? 2 : 1;

        Lookup PickLookup() => lookups[random.Next((uint)lookups.Length)];

        Change PickHandlerChange() => (Change)random.Next((uint)Change.Visit + 1);

        T Pick<T>()
            where T : struct, Enum => Enum.GetValues<T>()[random.Next((uint)Enum.GetValues<T>().Length)];
    }
}

internal sealed record SenderLoads(Load Load) : HistoryStep;

internal sealed record CompetitorChanges(Change Change, int Row) : HistoryStep;

internal sealed record HandlerChanges(Change Change, int Row, Lookup Lookup, LockStyle Style, bool WritesAllColumns) : HistoryStep;
