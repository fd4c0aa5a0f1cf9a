namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Represents one execution of a step in a request. It selects the synchronous or asynchronous EF Core methods.</summary>
internal sealed record Call(Request Request, Step Step)
{
    public OracleDb Db => Request.Db;

    public int Number => Step.Number;

    public async Task<object?> EvaluateAsync<T>(Func<T> run, Func<Task<T>> runAsync) => Step.IsAsync ? await runAsync() : run();

    public async Task InvokeAsync(Action run, Func<CancellationToken, Task> runAsync)
    {
        if (Step.IsAsync)
            await runAsync(CancellationToken.None);
        else
            run();
    }

    public async Task<List<T>> ListAsync<T>(IQueryable<T> query) => Step.IsAsync ? await query.ToListAsync() : [.. query];

    public Task<object?> SaveAsync(DbContext db) => EvaluateAsync(db.SaveChanges, () => db.SaveChangesAsync());

    /// <summary>Filters a query to the step's item.</summary>
    public IQueryable<Item> FilterToItem(IQueryable<Item> items)
    {
        var id = Number;
        return items.Where(item => item.Id == id);
    }

    /// <summary>Loads the step's item into its variable.</summary>
    public async Task<Item?> LoadAsync(IQueryable<Item> items)
    {
        var matches = await ListAsync(FilterToItem(items));
        var item = matches.SingleOrDefault();
        Request.Variables[Number] = item;
        return item;
    }

    /// <summary>Returns the variable of the step's item. If it isn't set, the item is loaded without query filters.</summary>
    public async Task<Item?> GetOrLoadItemAsync()
    {
        if (Request.Variables.GetValueOrDefault(Number) is { } item)
            return item;

        return await LoadAsync(Db.Items.IgnoreQueryFilters());
    }

    public Task RunBodyAsync() => Request.RunBodyAsync(Step);
}
