namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Histories;

/// <summary>
/// Runs each history in one scope with <c>AddFence</c>, and compares it with a reference database, in which each change uses a new, plain context:
/// <list type="number">
/// <item>Under the lock, a query or <c>Find</c> returns what it returns in the reference.</item>
/// <item>After each handler, the rows equal those of the reference, so no update is lost.</item>
/// <item>A save writes only the row that its handler has changed.</item>
/// <item>A save is rejected only if the handler has used an outdated object from before the lock. It then stores nothing.</item>
/// </list>
/// </summary>
internal sealed class HistoryRunner : IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private readonly CatalogDb _competitor;
    private readonly CatalogDb _reference;

    private HistoryRunner(TestDatabase database, TestDatabase reference)
    {
        _services = new ServiceCollection().AddLogging().AddTestLocking().AddDbContext<CatalogDb>(database.Configure).AddFence<CatalogDb>()
            .BuildServiceProvider();
        _competitor = new CatalogDb(database.Options<CatalogDb>().Options);
        _reference = new CatalogDb(reference.Options<CatalogDb>().Options);
    }

    public int Commits { get; private set; }

    public int Rejections { get; private set; }

    public static async Task<HistoryRunner> StartAsync(Databases databases, Provider provider)
    {
        var runner = new HistoryRunner(await databases.NewAsync(provider), await databases.NewAsync(Provider.Sqlite));
        await using var scope = runner._services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<CatalogDb>().Database.EnsureCreatedAsync();
        await runner._reference.Database.EnsureCreatedAsync();
        foreach (var db in (CatalogDb[])[runner._competitor, runner._reference])
        {
            await db.Database.OpenConnectionAsync();
            Drivers.DisableDiskSync(db.Database.GetDbConnection());
        }

        return runner;
    }

    /// <summary>Returns a description of the first rule that the history violates, or null.</summary>
    public async Task<string?> CheckAsync(List<HistoryStep> steps)
    {
        foreach (var db in (CatalogDb[])[_competitor, _reference])
        {
            db.ChangeTracker.Clear();
            CatalogSteps.Reset(db);
        }

        await using var scope = _services.CreateAsyncScope();
        foreach (var (index, step) in steps.Index())
        {
            var violation = await RunAsync(scope.ServiceProvider, step);
            if (violation is not null)
                return $"{violation}\n{string.Join('\n', steps.Take(index + 1))}";
        }

        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await _competitor.DisposeAsync();
        await _reference.DisposeAsync();
        await _services.DisposeAsync();
    }

    private static async Task ChangeInClearedContextAsync(CatalogDb db, Change change, int row, Lookup lookup)
    {
        db.ChangeTracker.Clear();
        var (entity, _) = await CatalogSteps.FindAsync(db, change, row, lookup);
        if (entity is not null)
            CatalogSteps.Apply(db, change, entity);
        await db.SaveChangesAsync();
    }

    private static async Task LockAsync(IServiceProvider scope, LockStyle style, Func<Task> handler)
    {
        if (style == LockStyle.RunWithFence)
        {
            await using var lease = await scope.GetRequiredService<ILockProvider>().Mutex("catalog").AcquireAsync(TimeSpan.Zero);
            await lease.RunWithFenceAsync(handler);
            return;
        }

        object message = style == LockStyle.Fenced ? new FencedEdit() : new Edit();
        await scope.GetRequiredService<IMessageLocks>().RunAsync(message, scope, _ => handler());
    }

    private async Task<string?> RunAsync(IServiceProvider scope, HistoryStep step)
    {
        switch (step)
        {
            case SenderLoads sender:
                CatalogSteps.Load(scope.GetRequiredService<CatalogDb>(), sender.Load);
                return null;
            case CompetitorChanges competitor:
                await ChangeInClearedContextAsync(_competitor, competitor.Change, competitor.Row, Lookup.Find);
                await ChangeInClearedContextAsync(_reference, competitor.Change, competitor.Row, Lookup.Find);
                return null;
            default:
                return await CheckHandlerAsync(scope, (HandlerChanges)step) ?? CompareRows();
        }
    }

    private async Task<string?> CheckHandlerAsync(IServiceProvider scope, HandlerChanges step)
    {
        var db = scope.GetRequiredService<CatalogDb>();
        _reference.ChangeTracker.Clear();
        var (current, expected) = await CatalogSteps.FindAsync(_reference, step.Change, step.Row, step.Lookup);
        string? seen = null;
        var written = 0;
        try
        {
            await LockAsync(scope, step.Style, HandleAsync);
            written += await db.SaveChangesAsync();
        }
        catch (DbUpdateConcurrencyException rejection)
        {
            Rejections++;
            db.ChangeTracker.Clear();

            // After a rejected late save, the lock is held until the next save, so a direct acquisition would conflict with it.
            await db.SaveChangesAsync();
            return step.Lookup == Lookup.Variable && seen != expected ? null : $"A handler with current data was rejected: {rejection.Message}";
        }

        var mayBeOutdated = step.Lookup == Lookup.Variable && step.Style != LockStyle.Fenced;
        if (seen != expected && !mayBeOutdated)
            return $"The handler saw\n{seen}\ninstead of\n{expected}";

        var changedRows = current is null ? 0 : 1;
        if (written != changedRows)
            return $"The save wrote {written} rows instead of {changedRows}.";

        Commits += written;
        await ChangeInClearedContextAsync(_reference, step.Change, step.Row, step.Lookup);
        return null;

        async Task HandleAsync()
        {
            var (entity, description) = await CatalogSteps.FindAsync(db, step.Change, step.Row, step.Lookup);
            seen = description;

            // As in plain EF Core, a change to a variable whose row is hidden would be saved, which the reference can't reproduce.
            if (entity is not null && current is not null)
            {
                CatalogSteps.Apply(db, step.Change, entity);
                if (step.WritesAllColumns)
                    db.Update(entity);
            }

            if (step.Style != LockStyle.LockedWithLateSave)
                written = await db.SaveChangesAsync();
        }
    }

    private string? CompareRows()
    {
        var actual = CatalogSteps.DescribeRows(_competitor);
        var expected = CatalogSteps.DescribeRows(_reference);
        return actual == expected ? null : $"The rows are\n{actual}\ninstead of\n{expected}";
    }

    [Locked("catalog")]
    private sealed record Edit;

    [Locked("catalog"), Fenced<CatalogDb>]
    private sealed record FencedEdit;
}
