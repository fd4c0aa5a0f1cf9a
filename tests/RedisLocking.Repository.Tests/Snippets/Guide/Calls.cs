using Medallion.Threading;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using static RedisLocking.Repository.Tests.Snippets.Guide.ReadersCode;

namespace RedisLocking.Repository.Tests.Snippets.Guide;

/// <summary>The calls that the README and the guide show.</summary>
internal static class Calls
{
    public static async Task<IResult> PayOnceAsync(ILockProvider locks, int id)
    {
        #region guide-by-hand
        await using var lease = await locks.Mutex(LockName.Format($"order:{id}")).TryAcquireAsync();
        if (lease is null)
            return Results.Conflict();
        return Results.Ok(await PayAsync(id));
        #endregion
    }

    public static async Task AcquireAsync(ILockProvider locks, CancellationToken ct)
    {
        #region guide-wait
        await using var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(5), ct);
        #endregion
    }

    public static async Task RunAsync(ILockProvider locks, CancellationToken ct)
    {
        #region guide-run
        var options = new LeaseOptions { Ttl = TimeSpan.FromMinutes(2), MaxHold = TimeSpan.FromHours(1) };
        await locks.Mutex("import", options).RunAsync((lease, stop) => ImportAsync(stop), ct);
        #endregion
    }

    public static void Block(IDistributedLockProvider provider)
    {
        #region guide-synchronous
        using (provider.AcquireLock("import", TimeSpan.FromSeconds(5)))
            Import();
        #endregion
    }

    public static async Task<string> DownloadAsync(ILockProvider locks, HttpClient http, Uri address, CancellationToken ct)
    {
        #region guide-semaphore
        var slots = locks.Semaphore(LockName.Format($"download:{address.Host}"), permits: 5);
        await using var lease = await slots.AcquireAsync(TimeSpan.FromSeconds(30), ct);
        return await http.GetStringAsync(address, lease.Lost);
        #endregion
    }

    public static async Task<object> ListOwnAsync(ILockAdministration administration, CancellationToken ct)
    {
        #region guide-own-locks
        return await administration.ListAllAsync("", ct)
            .Where(held => held.Holders.Any(holder => holder.Machine == Environment.MachineName && holder.ProcessId == Environment.ProcessId))
            .ToListAsync(ct);
        #endregion
    }

    public static async Task LogAsync()
    {
        #region guide-logging
        using var logs = LoggerFactory.Create(logging => logging.AddConsole().SetMinimumLevel(LogLevel.Debug));
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = "localhost:6379" }, loggerFactory: logs);
        #endregion
    }
}
