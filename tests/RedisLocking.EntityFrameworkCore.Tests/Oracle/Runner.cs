using System.Data.Common;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Runs handlers sequentially, each starting from the same rows.</summary>
internal sealed class Runner(Shop main, Shop tenant, bool interceptsCommands) : IAsyncDisposable
{
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly Applications _firstProcess = new(main.Database, Start, interceptsCommands);
    private readonly Applications _secondProcess = new(main.Database, Start.AddDays(1), interceptsCommands);
    private (Handler? Handler, ExecutionMode? Mode) _lastRun;

    public static async Task<Runner> StartAsync(Databases databases, Provider provider, bool interceptsCommands = true)
    {
        var mainShop = await Shop.CreateAsync(databases, provider);
        var tenantShop = await Shop.CreateAsync(databases, provider);
        return new Runner(mainShop, tenantShop, interceptsCommands);
    }

    /// <summary>Runs a handler once.</summary>
    /// <param name="handler">The handler.</param>
    /// <param name="mode">The kind of fence to run it with.</param>
    /// <param name="pauseAt">The pause point at which a second holder arrives, or null to run the handler alone.</param>
    public async Task<Run> RunAsync(Handler handler, ExecutionMode mode, int? pauseAt = null)
    {
        var shop = handler.Has(Settings.DatabaseOfTenant) ? tenant : main;
        try
        {
            shop.Reset(handler.Has(Settings.FenceRowsExist));
        }
        catch (DbException timeout)
        {
            throw new InvalidOperationException($"A run left a transaction open. The last run used {_lastRun.Mode?.Fencing}:\n{_lastRun.Handler}", timeout);
        }

        _lastRun = (handler, mode);
        var secondHolder = new SecondHolder(() => _secondProcess.GetOrBuildServices(mode.Fencing, Mapping.Simple, Settings.PooledContexts), mode.Fencing, shop);

        var scope = _firstProcess.GetOrBuildServices(mode.Fencing, handler.Mapping, handler.Settings).CreateAsyncScope();
        var request = new Request(handler, mode, scope.ServiceProvider, shop, new Pause(pauseAt, secondHolder));
        var failure = await Record.ExceptionAsync(async () =>
        {
            await using (scope)
                await request.RunAsync();
        });

        // Revoke any lease that the request didn't release, so that it can't affect the next run.
        var heldLocks = _firstProcess.Locks.Held;
        foreach (var name in heldLocks)
            _firstProcess.Locks.Lose(name);
        return new Run(request, failure, shop.ReadRows(), heldLocks);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in (IAsyncDisposable[])[_firstProcess, _secondProcess, main, tenant])
            await owned.DisposeAsync();
    }
}
