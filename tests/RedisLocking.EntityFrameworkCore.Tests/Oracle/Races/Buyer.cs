using System.Transactions;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Races;

/// <summary>Runs a <see cref="Purchase"/> one step at a time.</summary>
internal sealed class Buyer(Purchase purchase, RaceServer server, int orderId)
{
    public const int ProductId = 1, OtherProductId = 2;
    public const string LockName = "product:1";

    private TaskCompletionSource _isPaused = NewSignal();
    private TaskCompletionSource _mayContinue = NewSignal();
    private Task _run = Task.CompletedTask;
    private IServiceProvider _scope = null!;
    private bool _hasTransaction;
    private bool _isInFencedHandler;

    public string NextStep { get; private set; } = "";

    public bool IsAboutToLock => NextStep == "lock";

    /// <summary>Gets a value indicating whether the request has called for its lock. It remains true after the release.</summary>
    public bool HasRequestedLock { get; private set; }

    public bool HoldsLock => server.Locks.Held.Count > 0;

    public bool IsInTransaction => _hasTransaction || _isInFencedHandler;

    public bool IsDone => _run.IsCompleted;

    public Exception? Failure { get; private set; }

    public bool HasPurchased => Failure is null && purchase.Outcome != TransactionOutcome.Rollback;

    private ShopDb Db => _scope.GetRequiredService<ShopDb>();

    /// <summary>Starts the request, and runs it until it pauses before its first step.</summary>
    public Task StartAsync()
    {
        _run = SeparateAsyncFlow.RunAsync(async () => Failure = await Record.ExceptionAsync(RunAsync));
        return Task.WhenAny(_isPaused.Task, _run);
    }

    /// <summary>Resumes the request, and runs it until it pauses before the next step or completes.</summary>
    public Task StepAsync()
    {
        var current = _mayContinue;
        _isPaused = NewSignal();
        _mayContinue = NewSignal();
        var paused = _isPaused.Task;
        current.SetResult();
        return Task.WhenAny(paused, _run);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static Task<int> ReadStockAsync(IQueryable<Product> products) =>
        products.Where(product => product.Id == ProductId).Select(product => product.Stock).SingleAsync();

    private Task PauseBeforeAsync(string step)
    {
        NextStep = step;
        var resumed = _mayContinue.Task;
        _isPaused.SetResult();
        return resumed;
    }

    private async Task RunAsync()
    {
        await using var scope = server.Services.CreateAsyncScope();
        _scope = scope.ServiceProvider;
        await InTransactionAsync(purchase.BeginsBeforeLock, async () =>
        {
            if (purchase.ReadsBeforeLock)
            {
                await PauseBeforeAsync("read before the lock");
                await Db.Products.AnyAsync(product => product.Id == OtherProductId);
            }

            await PauseBeforeAsync("lock");
            HasRequestedLock = true;
            await LockAndHandleAsync();
            if (purchase.Write == WriteStyle.SaveAfterHandler)
            {
                await PauseBeforeAsync("save");
                await Db.SaveChangesAsync();
            }
        });
    }

    private Task LockAndHandleAsync()
    {
        if (purchase.Lock == LockStyle.Message)
            return SendAsync(CreateMessage(), HandleAsync);
        if (CreateMessage() is not BuyCart cart)
            return Db.RunLockedAsync(LockName, TimeSpan.Zero, _ => HandleAsync());

        var names = cart.Lines.Select(line => RedisLocking.LockName.Format($"product:{line.ProductId}"));
        return Db.RunLockedAsync(names, TimeSpan.Zero, _ => HandleAsync());
    }

    // The other product of a cart has the ID of the order, so the two buyers share only one lock.
    private object CreateMessage() => purchase.Cart switch
    {
        CartStyle.FirstLine => new BuyCart([new(ProductId), new(orderId)]),
        CartStyle.LastLine => new BuyCart([new(orderId), new(ProductId)]),
        _ => new Buy(),
    };

    private async Task HandleAsync()
    {
        int? stock = purchase.ReadsFirst ? await PauseAndReadAsync() : null;
        await InTransactionAsync(!purchase.BeginsBeforeLock, () => InNestedMessageAsync(async () =>
        {
            stock ??= await PauseAndReadAsync();
            await PauseBeforeAsync("write");
            await WriteAsync(stock.Value - 1);
        }));
        if (purchase.ReadAfterCommit is { } style)
        {
            await PauseBeforeAsync("read again");
            await ReadAgainAsync(style);
        }
    }

    private Task SendAsync(object message, Func<Task> handler) => _scope.GetRequiredService<IMessageLocks>().RunAsync(message, _scope, _ => handler());

    private async Task InNestedMessageAsync(Func<Task> work)
    {
        if (purchase.Nesting == NestingStyle.None)
        {
            await work();
            return;
        }

        await PauseBeforeAsync("send");
        _isInFencedHandler = purchase.Nesting == NestingStyle.Fenced;
        try
        {
            if (_isInFencedHandler)
                await SendAsync(new PlaceFencedOrder(orderId), work);
            else if (purchase.NestedLock == LockStyle.Message)
                await SendAsync(new PlaceOrder(orderId), work);
            else
                await Db.RunLockedAsync($"order:{orderId}", TimeSpan.Zero, _ => work());
        }
        finally
        {
            _isInFencedHandler = false;
        }
    }

    private async Task<int> PauseAndReadAsync()
    {
        await PauseBeforeAsync("read");
        return await ReadAsync(purchase.Read);
    }

    private async Task ReadAgainAsync(ReadStyle style)
    {
        try
        {
            await ReadAsync(style);
        }
        catch (Exception failure) when (style == ReadStyle.FromSql && !IsInTransaction && Outcome.GetCauses(failure).Any(Drivers.IsLockTimeout))
        {
            // A raw query locks the fence row, so it waits for a newer holder's open transaction. Only these test connections fail instead.
        }
    }

    private async Task InTransactionAsync(bool beginsHere, Func<Task> work)
    {
        if (!beginsHere || purchase.Transaction == TransactionStyle.None)
        {
            await work();
            return;
        }

        await PauseBeforeAsync("begin");
        _hasTransaction = true;
        try
        {
            using var scope = purchase.Transaction == TransactionStyle.Scope ? NewScope() : null;
            await using var transaction = scope is null ? await Db.Database.BeginTransactionAsync(purchase.Isolation) : null;
            await work();
            if (purchase.Outcome != TransactionOutcome.Commit)
            {
                await PauseBeforeAsync("roll back");
                return;
            }

            await PauseBeforeAsync("commit");
            scope?.Complete();
            if (transaction is not null)
                await transaction.CommitAsync();
        }
        finally
        {
            _hasTransaction = false;
        }
    }

    private TransactionScope NewScope() => new(
        TransactionScopeOption.Required,
        new TransactionOptions { IsolationLevel = Enum.Parse<IsolationLevel>(purchase.Isolation.ToString()) },
        TransactionScopeAsyncFlowOption.Enabled);

    private async Task<int> ReadAsync(ReadStyle style)
    {
        switch (style)
        {
            case ReadStyle.ScopedContext:
                return await ReadStockAsync(Db.Products);
            case ReadStyle.FromSql:
                return await ReadStockAsync(Db.Products.FromSqlRaw("SELECT * FROM products"));
            case ReadStyle.SecondFencedType:
                return await ReadStockAsync(_scope.GetRequiredService<ModuleDb>().Products);
            case ReadStyle.UnfencedType:
                return await ReadStockAsync(_scope.GetRequiredService<ReportDb>().Products);
            case ReadStyle.FactoryContext:
                await using (var second = await _scope.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync())
                    return await ReadStockAsync(second.Products);
            default:
                return await ReadOnSeparateConnectionAsync();
        }
    }

    private async Task<int> ReadOnSeparateConnectionAsync()
    {
        await using var connection = Drivers.CreateConnection(server.Database.Provider, Db.Database.GetConnectionString()!);
        await connection.OpenAsync();
        await RaceServer.PrepareAsync(connection);
        await using var command = connection.CreateCommand();
        command.CommandText = $"SELECT stock FROM products WHERE id = {ProductId}";
        return Convert.ToInt32(await command.ExecuteScalarAsync());
    }

    private async Task WriteAsync(int stock)
    {
        switch (purchase.Write)
        {
            case WriteStyle.ExecuteUpdate:
                await Db.Products.Where(product => product.Id == ProductId).ExecuteUpdateAsync(set => set.SetProperty(product => product.Stock, stock));
                return;
            case WriteStyle.RawSql:
                await Db.Database.ExecuteSqlAsync($"UPDATE products SET stock = {stock} WHERE id = {ProductId}");
                return;
        }

        DbContext context = purchase.Write == WriteStyle.SecondFencedType ? _scope.GetRequiredService<ModuleDb>() : Db;
        context.Update(new Product { Id = ProductId, Stock = stock });
        if (purchase.Write == WriteStyle.SaveOfTwoRows)
            context.Add(new Product { Id = orderId });
        if (purchase.Write != WriteStyle.SaveAfterHandler)
            await context.SaveChangesAsync();
    }

    [Locked(LockName)]
    private sealed record Buy;

    [Locked("product:{Lines.ProductId}")]
    private sealed record BuyCart(List<CartLine> Lines);

    private sealed record CartLine(int ProductId);

    [Locked("order:{Id}")]
    private sealed record PlaceOrder(int Id);

    [Locked("order:{Id}"), Fenced<ShopDb>]
    private sealed record PlaceFencedOrder(int Id);
}
