namespace RedisLocking.TestWorker.Campaign;

/// <summary>Takes locks over and over as its seed has it, writes under them, and says all that it saw.</summary>
internal sealed class CampaignFlow(ILockProvider locks, FencedRegister register, EventLog log, HolderWatch watch, Random random, CampaignOptions options)
{
    // The releases that this flow did not wait for, until their outcomes are in the log.
    private Task _released = Task.CompletedTask;

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await RunOnceAsync();

            // Without a pause, the next acquire meets the open release.
            if (_released.IsCompleted || random.Next(2) == 0)
                await Task.Delay(random.Next(20), CancellationToken.None);
        }

        await _released;
    }

    /// <summary>Acquires, holds and releases once.</summary>
    public async Task TakeAsync(Choice choice, TimeSpan wait, CancellationToken impatient)
    {
        var at = EventLog.Now;
        int[] asks = [.. choice.Names.Select(name => log.Asked(at, name, choice.Kind, wait))];
        ILockLease? lease;
        try
        {
            lease = await choice.Lock.TryAcquireAsync(wait, impatient);
        }
        catch (Exception failure) when (failure is LockUnavailableException or OperationCanceledException)
        {
            Say("unavailable", asks);
            return;
        }

        if (lease is null)
            Say("refused", asks);
        else
            await HoldAsync(choice, asks, lease);
    }

    private async Task RunOnceAsync()
    {
        var choice = Choice.Of(locks, random, options.Ttl);
        var wait = random.Next(10) < 4 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(random.Next(200, 3000));
        using var impatient = new CancellationTokenSource(random.Next(10) == 0 ? TimeSpan.FromMilliseconds(random.Next(1, 300)) : Timeout.InfiniteTimeSpan);
        await TakeAsync(choice, wait, impatient.Token);
    }

    private async Task HoldAsync(Choice choice, int[] asks, ILockLease lease)
    {
        var granted = EventLog.Now;
        ILockLease[] parts = [.. choice.Names.Select(name => lease.Parts.FirstOrDefault(part => part.Name.ToString() == name) ?? lease)];
        foreach (var (ask, part) in asks.Zip(parts))
        {
            log.Granted(granted, ask, part);
            watch.Add(ask, part.Lost);
        }

        await WriteAsync(choice, parts);
        if (!choice.IsProbe)
            await WorkAsync(granted, asks, parts);

        // A holder that does not look before it writes is what the tokens are for.
        if (random.Next(4) == 0 || Looks("kept", asks, parts))
            await WriteAsync(choice, parts);
        foreach (var ask in asks)
            watch.Remove(ask);
        _ = Looks("releasing", asks, parts);
        if (options.ReleasesInBackground)
            await lease.DisposeAsync();
        var release = ReleaseAsync(asks, lease);
        if (options.ReleasesInBackground && !choice.IsProbe)
            _released = Task.WhenAll(_released, release);
        else
            await release;
    }

    private async Task WorkAsync(long granted, int[] asks, ILockLease[] parts)
    {
        // Mostly short, and often none, which a new server releases without a script; now and then long enough to be renewed.
        var hold = random.Next(20) == 0 ? options.LongestHold * (1 + (2 * random.NextDouble())) / 3 : TimeSpan.FromMilliseconds(Math.Max(0, random.Next(-15, 30)));

        // A look at an expired lease fires its token. Only a holder that does not look shows whether the token fires by itself.
        var looks = random.Next(2) == 0;
        bool IsHeld() => looks && watch.HoldersMayLook ? Looks("kept", asks, parts) : asks.All(watch.IsHeld);
        while ((watch.HoldersStay || TimeProvider.System.GetElapsedTime(granted) < hold) && IsHeld())
            await Task.Delay(random.Next(1, 20));
    }

    private async Task WriteAsync(Choice choice, ILockLease[] parts)
    {
        if (!choice.IsAlone)
            return;
        foreach (var (name, part) in choice.Names.Zip(parts))
            await register.WriteAsync(name, part.FencingToken);
    }

    // The clock is read before each lease is looked at, so that all of them were held then.
    private bool Looks(string word, int[] asks, ILockLease[] parts)
    {
        var at = EventLog.Now;
        try
        {
            foreach (var part in parts)
                part.ThrowIfLost();
        }
        catch (LockLostException)
        {
            return false; // Its Lost says so in the log.
        }

        Say(word, asks, at);
        return true;
    }

    private async Task ReleaseAsync(int[] asks, ILockLease lease)
    {
        string outcome;
        try
        {
            outcome = await lease.ReleaseAsync() ? "ours" : "not-ours";
        }
        catch (LockUnavailableException)
        {
            outcome = "unknown";
        }

        var at = EventLog.Now;
        foreach (var ask in asks)
            log.Released(at, ask, outcome);
    }

    private void Say(string word, int[] asks, long? moment = null)
    {
        var at = moment ?? EventLog.Now;
        foreach (var ask in asks)
            log.Say(word, at, ask);
    }
}
