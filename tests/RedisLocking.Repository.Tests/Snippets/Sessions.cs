namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/locks/long-held-locks.md.</summary>
internal static class Sessions
{
    public static async Task OwnAsync(ILockProvider locks, IEnumerable<int> devices, CancellationToken ct)
    {
        #region session
        await using ILockSession session = await locks.OpenSessionAsync(TimeSpan.FromSeconds(30), ct);
        foreach (var device in devices)
        {
            if (await session.Mutex(LockName.Format($"device:{device}")).TryAcquireAsync(ct) is { } lease)
                Serve(device, lease, lease.Lost);   // Runs until the lease is released or lost.
        }

        await UntilStoppedAsync(session.Lost, ct);
        #endregion
    }

    private static void Serve(int device, ILockLease lease, CancellationToken lost) => _ = (device, lease, lost);

    private static Task UntilStoppedAsync(CancellationToken lost, CancellationToken ct)
    {
        _ = (lost, ct);
        return Task.CompletedTask;
    }
}
