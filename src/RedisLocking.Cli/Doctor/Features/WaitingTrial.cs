using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Tests the handoff of a lock to a waiter. The waiter would also detect the handoff by polling, so the test subscribes to the waiter's channel to verify
/// that the notification arrives.
/// </summary>
internal sealed class WaitingTrial(Sandbox sandbox, DoctorClient client)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly TaskCompletionSource _notified = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<Verdict> RunAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("waiting");
        var channel = await GetWaiterChannelAsync(name, cancellationToken);
        var rejection = await client.FindRejectionAsync(multiplexer => multiplexer.GetSubscriber().SubscribeAsync(channel, (_, _) => _notified.TrySetResult()));
        var isSubscribed = rejection is null;
        await HandOffAsync(name, cancellationToken);
        if (isSubscribed)
            await _notified.Task.WaitAsync(sandbox.Timeout, sandbox.Clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        cancellationToken.ThrowIfCancellationRequested();
        return _notified.Task.IsCompleted
            ? FeatureTester.Succeeded
            : Verdict.Warning(
                "A waiter acquires the lock, but is not notified. It detects the handoff by polling, up to 250 ms later.",
                $"Allow SUBSCRIBE, and PUBLISH in scripts: {sandbox.LockArea.ChannelRule} +subscribe +unsubscribe +publish +pubsub");
    }

    // The second-to-last segment of a lease ID identifies the channel of its provider, so acquire a lease only to read its ID.
    private async Task<RedisChannel> GetWaiterChannelAsync(LockName name, CancellationToken cancellationToken)
    {
        await using var lease = await Expect.AcquiredAsync(sandbox.SecondProvider.Mutex(name), cancellationToken);
        await Expect.ReleaseAsync(lease);
        return RedisChannel.Literal(sandbox.Keys.WakeChannelPrefix + lease.LeaseId.Split('/')[^2]);
    }

    private async Task HandOffAsync(LockName name, CancellationToken cancellationToken)
    {
        await using var held = await Expect.AcquiredAsync(sandbox.FirstProvider.Mutex(name), cancellationToken);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var waiting = WaitAndReleaseAsync(name, cancellation.Token);
        try
        {
            // The administration API could also detect the waiter, but it requires more permissions than waiting does.
            while (!waiting.IsCompleted)
            {
                var isQueued = await client.RunAsync(multiplexer => multiplexer.GetDatabase().KeyExistsAsync(sandbox.Keys.ForLock(name).Queue));
                if (isQueued)
                    break;

                await Task.Delay(PollInterval, sandbox.Clock, cancellationToken);
            }

            Expect.That(!waiting.IsCompletedSuccessfully, "A waiter acquired a lock that was held.");
            await Expect.ReleaseAsync(held);
            await waiting;
        }
        finally
        {
            await cancellation.CancelAsync();
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WaitAndReleaseAsync(LockName name, CancellationToken cancellationToken)
    {
        await using var lease = await sandbox.SecondProvider.Mutex(name).AcquireAsync(Timeout.InfiniteTimeSpan, cancellationToken);
        await Expect.ReleaseAsync(lease);
    }
}
