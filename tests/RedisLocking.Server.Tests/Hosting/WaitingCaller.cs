using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Hosting;

/// <summary>Holds one lock and waits for another until it's disposed.</summary>
internal sealed class WaitingCaller : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _waiting;

    public WaitingCaller(ILockProvider locks, string holds, string waitsFor, string owner = "checkout") => _waiting = WaitAsync(locks, holds, waitsFor, owner);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => _waiting.WithPatience());
        _stop.Dispose();
    }

    private async Task WaitAsync(ILockProvider locks, string holds, string waitsFor, string owner)
    {
        var options = new LeaseOptions { Owner = owner };
        await using var first = await locks.Mutex(holds, options).AcquireAsync(TimeSpan.Zero, _stop.Token);
        await using var second = await locks.Mutex(waitsFor, options).AcquireAsync(TimeSpan.FromMinutes(5), _stop.Token);
    }
}
