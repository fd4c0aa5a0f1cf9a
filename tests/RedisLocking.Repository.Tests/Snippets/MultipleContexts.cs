using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for docs/fencing/ef-core.md and its details page.</summary>
internal static class MultipleContexts
{
    public static void AddReadContext(WebApplicationBuilder builder)
    {
        #region ef-read-context
        builder.AddFence<ContractsDb>(options =>
        {
            options.RecordTokenOnAcquire = true;
            options.SuppressStartupWarnings<ReportsDb>();   // ReportsDb never writes under a lock.
        });
        #endregion
    }

    public static void MapModules(WebApplication app)
    {
        #region ef-two-modules
        app.MapPost("/contracts/{id}/sign", [Locked("contract:{id}"), Fenced<ContractsDb>] async (int id, ContractsDb contracts, PassesDb passes) =>
        {
            passes.Database.SetDbConnection(contracts.Database.GetDbConnection());
            await using var joined = await passes.Database.UseTransactionAsync(contracts.Database.CurrentTransaction!.GetDbTransaction());

            await SignContractAsync(contracts, id);
            await RegisterPassAsync(passes, id);   // Or publish an event whose handler runs in the same scope.
        });
        #endregion
    }

    public static void MapFenced(WebApplication app)
    {
        #region ef-fenced
        app.MapPost("/contracts/{id}/renew", [Locked("contract:{id}"), Fenced<ContractsDb>] async (int id, ContractsDb contracts) =>
        {
            await ArchiveContractAsync(contracts, id);   // Each method calls SaveChangesAsync.
            await SignContractAsync(contracts, id);
        });
        #endregion
    }

    public static async Task RunLockedAsync(DbContext contracts, int id)
    {
        #region ef-run-locked
        await contracts.RunLockedAsync(LockName.Format($"contract:{id}"), TimeSpan.FromSeconds(5), _ => SignContractAsync(contracts, id));
        #endregion
    }

    public static async Task RunWithFenceAsync(ILockLease lease, DbContext contracts, int id)
    {
        #region ef-run-with-fence
        await lease.RunWithFenceAsync(() => SignContractAsync(contracts, id));
        #endregion
    }

    public static async Task GuardAsync(ILockLease lease, DbContext contracts, int id)
    {
        #region ef-guard
        await using var transaction = await contracts.Database.BeginTransactionAsync();
        await contracts.GuardAsync(lease);
        await SignContractAsync(contracts, id);
        await transaction.CommitAsync();
        #endregion
    }

    public static async Task<int> HandleAsync(DbContext contracts, int id)
    {
        #region ef-message-cancellation
        contracts.Add(new Contract(id));
        await contracts.SaveChangesAsync(CancellationToken.None);
        return await contracts.Set<Contract>().CountAsync(CancellationToken.None);
        #endregion
    }

    private static Task<int> ArchiveContractAsync(ContractsDb contracts, int id) => contracts.Remove(new Contract(id)).Context.SaveChangesAsync();

    private static Task<int> SignContractAsync(DbContext contracts, int id) => contracts.Add(new Contract(id)).Context.SaveChangesAsync();

    private static Task<int> RegisterPassAsync(PassesDb passes, int id) => passes.Add(new Pass(id)).Context.SaveChangesAsync();

    private sealed record Contract(int Id);

    private sealed record Pass(int Id);

    private sealed class ContractsDb(DbContextOptions<ContractsDb> options) : DbContext(options);

    private sealed class PassesDb(DbContextOptions<PassesDb> options) : DbContext(options);

    private sealed class ReportsDb(DbContextOptions<ReportsDb> options) : DbContext(options);
}
