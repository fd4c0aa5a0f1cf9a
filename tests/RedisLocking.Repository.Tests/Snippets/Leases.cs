namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/locks.md and docs/guide/locks.md.</summary>
internal static class Leases
{
    public static async Task HoldAsync(ILockLease lease)
    {
        #region hold
        var token = lease.FencingToken;        // rises with every grant
        var lost = lease.Lost;                 // a CancellationToken
        lease.ThrowIfLost();                   // stops early if the loss is known
        var ours = await lease.ReleaseAsync(); // true: it was yours to the end
        #endregion
        _ = (token, lost, ours);
    }

    public static void Kinds(ILockProvider locks)
    {
        #region kinds
        var one = locks.Mutex("order:42");                // one holder
        var read = locks.ReadLock("catalog");             // any number of readers,
        var write = locks.WriteLock("catalog");           // or one writer
        var slots = locks.Semaphore("smtp", permits: 5);  // five holders
        var both = locks.AllOf("account:1", "account:2"); // all of them, or none
        var mixed = locks.AllOf(read, one);
        #endregion

        #region min-hold
        var mails = locks.Semaphore("smtp", 100, new() { MinHold = TimeSpan.FromMinutes(1) });
        #endregion
        _ = (write, slots, both, mixed, mails);
    }

    public static async Task UpgradeAsync(IDistributedLock read, TimeSpan wait, CancellationToken ct)
    {
        #region upgrade
        await using var reader = await read.AcquireAsync(wait, ct);
        await using var writer = await reader.TryUpgradeAsync(wait, ct);
        if (writer is null)
            return;
        await RefreshAsync(writer.FencingToken, ct);
        await using var again = await writer.DowngradeAsync(ct);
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
