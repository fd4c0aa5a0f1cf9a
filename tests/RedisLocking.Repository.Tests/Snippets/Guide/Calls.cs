using static RedisLocking.Repository.Tests.Snippets.Guide.ReadersCode;

namespace RedisLocking.Repository.Tests.Snippets.Guide;

/// <summary>The calls that the guide shows.</summary>
internal static class Calls
{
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
}
