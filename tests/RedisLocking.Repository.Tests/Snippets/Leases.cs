namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/locks/locks.md and its details page.</summary>
internal static class Leases
{
    public static async Task HoldAsync(ILockLease lease)
    {
        #region hold
        var token = lease.FencingToken;                    // Increases with each acquisition.
        var isLost = lease.Lost.IsCancellationRequested;   // Lost is a CancellationToken.
        lease.ThrowIfLost();                               // Throws LockLostException.
        var wasHeld = await lease.ReleaseAsync();          // False if the lease was lost.
        #endregion
        _ = (token, isLost, wasHeld);
    }

    public static void Kinds(ILockProvider locks)
    {
        #region kinds
        var read = locks.ReadLock("catalog");               // Any number of readers,
        var write = locks.WriteLock("catalog");             // or one writer.
        var slots = locks.Semaphore("smtp", permits: 5);    // Up to five holders.
        var both = locks.AllOf("account:1", "account:2");   // Both mutexes, or neither.
        var mixed = locks.AllOf(read, locks.Mutex("order:42"));
        #endregion

        #region min-hold
        var emails = locks.Semaphore("smtp", 100, new() { MinHold = TimeSpan.FromMinutes(1) });   // 100 per minute.
        #endregion
        _ = (write, slots, both, mixed, emails);
    }

    public static async Task UpgradeAsync(IDistributedLock read, TimeSpan wait, CancellationToken ct)
    {
        #region upgrade
        await using var reader = await read.AcquireAsync(wait, ct);
        await using var writer = await reader.TryUpgradeAsync(wait, ct);
        if (writer is null)
            return;
        await RefreshAsync(writer.FencingToken, ct);
        await using var downgraded = await writer.DowngradeAsync(ct);
        #endregion
    }

    public static async Task ShareAsync(ILockProvider locks, CancellationToken ct)
    {
        #region share-held
        await locks.Mutex("order:42", new() { ShareHeld = true }).RunAsync(WorkAsync, ct);
        #endregion
    }

    private static Task RefreshAsync(FencingToken token, CancellationToken ct) =>
        File.WriteAllTextAsync("report.txt", token.ToString(), ct);

    private static Task WorkAsync(ILockLease lease, CancellationToken ct) =>
        File.AppendAllTextAsync("work.txt", lease.FencingToken.ToString(), ct);
}
