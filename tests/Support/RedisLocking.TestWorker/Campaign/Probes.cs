namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Takes and releases locks that no other process wants. Their TTL is long, so a lock that stays in Redis without a holder does not expire before
/// the campaign sees it. A probe does not wait for the one before, so many calls are in progress when a connection ends.
/// </summary>
internal sealed class Probes(Providers providers, Func<int, CampaignFlow> createFlow, CampaignOptions options)
{
    private const int OtherProviders = 3, CallersOfBusyLock = 4;

    private static readonly TimeSpan BetweenProbes = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(3);

    private readonly TimeSpan _ttl = options.TtlUpTo(TimeSpan.FromMinutes(10));
    private int _started;

    /// <summary>Starts probes until <paramref name="stop"/> completes. Returns when all of them have ended.</summary>
    public async Task RunAsync(string prefix, Task stop)
    {
        var probes = new List<Task>();
        while (!stop.IsCompleted)
        {
            var number = Interlocked.Increment(ref _started);
            probes.Add(Task.Run(() => ProbeAsync(prefix, number)));
            await Task.Delay(BetweenProbes);
        }

        await Task.WhenAll(probes);
    }

    /// <summary>
    /// Closes providers after <paramref name="delay"/>, while callers take turns at a lock: the provider of the flows, and some that have only that
    /// lock. Those close at once, so no wait for another release hides a lock that they forget.
    /// </summary>
    public Task CloseUnderLoadAsync(string prefix, TimeSpan delay) => Task.WhenAll(
    [
        CloseUnderLoadAsync(providers.Current, prefix, () => providers.ReplaceAsync(delay)),
        .. Enumerable.Range(0, OtherProviders)
            .Select(_ => providers.OpenAnother())
            .Select(other => CloseUnderLoadAsync(other, prefix, () => providers.CloseAsync(other, delay))),
    ]);

    private static async Task TakeUntilClosedAsync(WorkerProvider provider, Choice choice, CampaignFlow flow)
    {
        for (; !provider.IsClosed; await Task.Delay(1))
            await flow.TakeAsync(provider, choice, Wait, CancellationToken.None);
    }

    private async Task CloseUnderLoadAsync(WorkerProvider provider, string prefix, Func<Task> close)
    {
        var number = Interlocked.Increment(ref _started);
        var choice = ChoiceOf(prefix, number);

        // The provider may be new. The first caller waits until it is connected.
        await createFlow(-number).TakeAsync(provider, choice, Wait, CancellationToken.None);
        var callers = Enumerable.Range(0, CallersOfBusyLock).Select(caller => TakeUntilClosedAsync(provider, choice, createFlow(-number - caller)));
        await Task.WhenAll([.. callers, close()]);
    }

    private async Task ProbeAsync(string prefix, int number)
    {
        var (provider, choice) = (providers.Current, ChoiceOf(prefix, number));

        // A second caller waits behind the first, so it gets a hand-off or asks Redis after the first has failed.
        var first = createFlow(options.Flows + number).TakeAsync(provider, choice, TimeSpan.Zero, CancellationToken.None);
        if (number % 2 == 0)
            await createFlow(-number).TakeAsync(provider, choice, Wait, CancellationToken.None);
        await first;
    }

    private Choice ChoiceOf(string prefix, int number)
    {
        var kind = number % 3 == 0 && !options.IsQuorum ? "write" : "mutex";
        return Choice.One(kind, FormattableString.Invariant($"{prefix}{number}"), _ttl) with { IsProbe = true };
    }
}
