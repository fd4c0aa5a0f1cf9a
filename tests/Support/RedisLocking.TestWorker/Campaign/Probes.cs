namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Acquires and releases locks that no other process uses. Unless a hold-off limits it, their TTL is long, so an orphaned lock doesn't
/// expire before the campaign detects it. Probes overlap, so many calls are in flight when a connection is closed.
/// </summary>
/// <param name="providers">The worker's providers.</param>
/// <param name="createFlow">Creates a flow. The argument is added to the seed, and probes use numbers that the regular flows don't.</param>
/// <param name="options">The worker's options.</param>
internal sealed class Probes(Providers providers, Func<int, CampaignFlow> createFlow, CampaignOptions options)
{
    private const int OtherProviderCount = 3;
    private const int CallersPerLock = 4;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private readonly TimeSpan _ttl = options.LimitTtl(TimeSpan.FromMinutes(10));
    private int _lastProbeNumber;

    /// <summary>Starts probes until <paramref name="stop"/> completes, and then waits for all of them.</summary>
    public async Task RunAsync(string prefix, Task stop)
    {
        var probes = new List<Task>();
        while (!stop.IsCompleted)
        {
            var number = Interlocked.Increment(ref _lastProbeNumber);
            probes.Add(Task.Run(() => ProbeAsync(prefix, number)));
            await Task.Delay(ProbeInterval);
        }

        await Task.WhenAll(probes);
    }

    /// <summary>
    /// Closes providers after <paramref name="delay"/> while callers contend for a lock. It closes the provider that the flows use, and additional
    /// providers that have only that lock. The additional providers close immediately, so waiting for other releases can't hide a leaked lock.
    /// </summary>
    public Task CloseUnderLoadAsync(string prefix, TimeSpan delay) => Task.WhenAll(
    [
        CloseUnderLoadAsync(providers.Current, prefix, () => providers.ReplaceAsync(delay)),
        .. Enumerable.Range(0, OtherProviderCount)
            .Select(_ => providers.OpenAnother())
            .Select(other => CloseUnderLoadAsync(other, prefix, () => providers.CloseAsync(other, delay))),
    ]);

    private static async Task AcquireUntilClosedAsync(WorkerProvider provider, LockChoice choice, CampaignFlow flow)
    {
        while (!provider.IsClosed)
        {
            await flow.AcquireAndReleaseAsync(provider, choice, MaxWait, CancellationToken.None);
            await Task.Delay(1);
        }
    }

    private async Task CloseUnderLoadAsync(WorkerProvider provider, string prefix, Func<Task> close)
    {
        var number = Interlocked.Increment(ref _lastProbeNumber);
        var choice = CreateChoice(prefix, number);

        // The provider might be new. The first call waits until it's connected.
        await createFlow(-number).AcquireAndReleaseAsync(provider, choice, MaxWait, CancellationToken.None);
        var callers = Enumerable.Range(0, CallersPerLock).Select(caller => AcquireUntilClosedAsync(provider, choice, createFlow(-number - caller)));
        await Task.WhenAll([.. callers, close()]);
    }

    private async Task ProbeAsync(string prefix, int number)
    {
        var provider = providers.Current;
        var choice = CreateChoice(prefix, number);

        // In even-numbered probes, a second caller queues behind the first, so it receives a handoff or calls Redis after the first caller fails.
        var first = createFlow(options.Flows + number).AcquireAndReleaseAsync(provider, choice, TimeSpan.Zero, CancellationToken.None);
        if (number % 2 == 0)
            await createFlow(-number).AcquireAndReleaseAsync(provider, choice, MaxWait, CancellationToken.None);
        await first;
    }

    private LockChoice CreateChoice(string prefix, int number)
    {
        var kind = number % 3 == 0 && !options.IsQuorum ? "write" : "mutex";
        return LockChoice.Create(kind, FormattableString.Invariant($"{prefix}{number}"), _ttl) with { IsProbe = true };
    }
}
