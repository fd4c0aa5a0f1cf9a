using RedisLocking.ExactlyOnce.Tests.Payments.InProcess;
using RedisLocking.TestSupport;

namespace RedisLocking.ExactlyOnce.Tests.Payments.Histories;

internal sealed partial class History
{
    // The shop abandons an attempt 10 minutes after its last possible resend, and the provider's search lags by up to one minute.
    private static readonly TimeSpan LongPause = TimeSpan.FromMinutes(9);

    private readonly List<PausedOperation> _paused = [];

    private enum Interruption
    {
        /// <summary>The operation keeps its lock while a webhook or a second payment request arrives. This isn't a fault.</summary>
        Overlap,

        /// <summary>The operation loses its lock, and continues in a later step.</summary>
        Pause,
        Crash,
        ProviderTimeout,
    }

    /// <summary>Runs the work, and interrupts it if it reaches a random checkpoint. The work's argument indicates whether it may fail.</summary>
    private async Task InterruptAsync(string name, Func<bool, Task> work, Purchase? paying = null)
    {
        var interruption = hasFaults ? Pick([Interruption.Pause, .. Enum.GetValues<Interruption>()]) : Interruption.Overlap;
        var checkpoint = interruption == Interruption.ProviderTimeout
            ? Pick([Checkpoint.BeforeProviderCall, Checkpoint.AfterProviderCall])
            : Pick(Enum.GetValues<Checkpoint>());
        var visitsToSkip = checkpoint == Checkpoint.BeforeDatabaseCall ? _random.Next(6) : Pick([0, 0, 0, 1, 2]);

        _trace.Enqueue(name);
        var operation = await Operation.StartAsync(() => work(interruption != Interruption.Overlap), checkpoint, visitsToSkip);
        if (!operation.HasStopped)
            return;

        _trace.Enqueue($"  {interruption} at {checkpoint} {visitsToSkip + 1}");
        switch (interruption)
        {
            case Interruption.Overlap:
                await OverlapAsync(operation, paying);
                break;
            case Interruption.Pause:
                if (shop.Locks.Held.Count > 0)
                    shop.Locks.Lose();
                _paused.Add(new PausedOperation(name, operation, paying, shop.Clock.GetUtcNow()));
                break;
            case Interruption.Crash:
                await operation.CrashAsync();
                break;
            case Interruption.ProviderTimeout:
                await operation.TimeOutAsync();
                break;
        }
    }

    private async Task OverlapAsync(Operation operation, Purchase? paying)
    {
        var competitor = Task.CompletedTask;
        if (paying is not null)
        {
            var webhook = GetEvents().FindLast(webhook => webhook.Charge.OrderId == paying.OrderId);
            var prefersWebhook = Pick([true, false]);
            competitor = prefersWebhook && webhook is not null ? SendWebhookAsync(webhook) : SendPaymentAsync(paying, PickCard());
            await WaitUntilCompletedOrQueuedAsync(competitor, paying.OrderId).WithTestTimeout();
        }

        await operation.ResumeAsync();
        await competitor.WithTestTimeout();
    }

    private async Task WaitUntilCompletedOrQueuedAsync(Task request, Guid orderId)
    {
        while (!request.IsCompleted && !await shop.HasWaiterAsync(orderId))
            await Task.Delay(1);
    }

    private async Task ResumeOneAsync()
    {
        if (_paused.Count == 0)
            return;

        var paused = Pick(_paused);
        _paused.Remove(paused);
        if (paused.Paying is not null && shop.Clock.GetUtcNow() - paused.Since > LongPause)
            paused.Paying.LongPauses++;

        _trace.Enqueue($"resume {paused.Name}");
        await paused.Operation.ResumeAsync();
    }

    private sealed record PausedOperation(string Name, Operation Operation, Purchase? Paying, DateTimeOffset Since);
}
