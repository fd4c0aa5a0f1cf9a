using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Hosting;

/// <summary>Holds one lock and waits for another until it's disposed.</summary>
internal sealed class WaitingCaller : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _waiting;

    public WaitingCaller(ILockProvider locks, string heldName, string awaitedName, string owner = "checkout") =>
        _waiting = WaitAsync(locks, heldName, awaitedName, owner);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => _waiting.WithTestTimeout());
        _stop.Dispose();
    }

    private async Task WaitAsync(ILockProvider locks, string heldName, string awaitedName, string owner)
    {
        var options = new LeaseOptions { Owner = owner };
        await using var first = await locks.Mutex(heldName, options).AcquireAsync(TimeSpan.Zero, _stop.Token);
        await using var second = await locks.Mutex(awaitedName, options).AcquireAsync(TimeSpan.FromMinutes(5), _stop.Token);
    }
}
