#if !EFCORE10
using static RedisLocking.EntityFrameworkCore.Tests.Oracle.Mappings.MappingDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Mappings;

/// <summary>Runs each <see cref="MappingCase"/> on a new row, and compares every column with the result of applying the changes in sequence.</summary>
internal sealed class MappingRunner(TestDatabase database, MappedEntity mapping) : IAsyncDisposable
{
    private const int CompetitorValue = 50;
    private const int AssignedValue = 70;
    private const int DiscardedValue = 90;

    private readonly ServiceProvider _services =
        new ServiceCollection().AddLogging().AddTestLocking().AddDbContext<MappingDb>(database.Configure).AddFence<MappingDb>().BuildServiceProvider();

    private readonly MappingDb _plain = new(database.Options<MappingDb>().Options);
    private int _number;

    public int Commits { get; private set; }

    public async Task CreateDatabaseAsync()
    {
        await using var scope = _services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<MappingDb>().Database.EnsureCreatedAsync();
    }

    /// <summary>Returns a description of the wrong result, or null.</summary>
    public async Task<string?> CheckAsync(MappingCase test)
    {
        await using var scope = _services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<MappingDb>();
        var inserted = await InsertAsync(test.IsInserted ? db : _plain);
        var variable = test.IsInserted ? inserted : await QueryAsync(db);
        var expected = mapping.Columns.ToDictionary(column => column, _ => MappedEntity.InitialValue);
        if (test.CompetitorColumn is { } changed)
        {
            _plain.ChangeTracker.Clear();
            changed.Set(_plain.Entry(await QueryAsync(_plain)), CompetitorValue);
            await _plain.SaveChangesAsync();
            expected[changed] = CompetitorValue;
        }

        try
        {
            await RunHandlerAsync(scope.ServiceProvider, test, variable);
            Commits++;
            if (test.Style == MappingStyle.LockedAfterChange)
                expected[mapping.Columns[0]]++;
            expected[test.HandlerColumn] = GetNewValue(test, expected[test.HandlerColumn]);
        }
        catch (DbUpdateConcurrencyException rejection)
        {
            if (!test.MayBeRejected)
                return $"A handler with current data was rejected: {rejection.Message}";
        }

        var stored = mapping.Columns.ToDictionary(column => column, column => column.ReadStored(_plain, _number));
        return stored.SequenceEqual(expected) ? null : $"The row has {string.Join(' ', stored)} instead of {string.Join(' ', expected)}";
    }

    public async ValueTask DisposeAsync()
    {
        await _plain.DisposeAsync();
        await _services.DisposeAsync();
    }

    // A query doesn't load a deferred value, so the handler can only overwrite it.
    private static int GetNewValue(MappingCase test, int current) => test.HandlerColumn.IsDeferred && !test.IsInserted ? AssignedValue : current + 1;

    private Task<Row> QueryAsync(MappingDb db) => mapping.Query(db).SingleAsync(row => row.Number == _number);

    private async Task<Row> InsertAsync(MappingDb db)
    {
        var row = mapping.Create(++_number);
        row.Number = _number;
        db.ChangeTracker.Clear();
        var entry = db.Entry(row);
        foreach (var column in mapping.Columns)
            column.Set(entry, MappedEntity.InitialValue);
        db.Add(row);
        await db.SaveChangesAsync();
        return row;
    }

    private async Task RunHandlerAsync(IServiceProvider scope, MappingCase test, Row variable)
    {
        var db = scope.GetRequiredService<MappingDb>();
        var locks = scope.GetRequiredService<IMessageLocks>();
        if (test.Style == MappingStyle.LockedAfterChange)
            variable.Visits++;
        if (test.Style == MappingStyle.FencedAfterRollback)
            await Should.ThrowAsync<OperationFailedException>(() => locks.RunAsync(new FencedEdit(), scope, _ => AssignAndFail()));

        object message = test.Style is MappingStyle.Fenced or MappingStyle.FencedAfterRollback ? new FencedEdit() : new Edit();
        await locks.RunAsync(message, scope, async _ =>
        {
            var entry = db.Entry(test.UsesVariable ? variable : await QueryAsync(db));
            test.HandlerColumn.Set(entry, GetNewValue(test, test.HandlerColumn.Get(entry)));
            if (test.WritesAllColumns)
                db.ChangeTracker.Entries().ToList().ForEach(tracked => tracked.State = EntityState.Modified);
            await db.SaveChangesAsync();
        });

        Task AssignAndFail()
        {
            test.DiscardedColumn.Set(db.Entry(variable), DiscardedValue);
            throw new OperationFailedException();
        }
    }

    [Locked("row")]
    private sealed record Edit;

    [Locked("row"), Fenced<MappingDb>]
    private sealed record FencedEdit;

    private sealed class OperationFailedException : Exception;
}
#endif
