using RedisLocking.FaultTests.Campaigns.Faults;
using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.FaultTests.Histories;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>
/// Runs worker processes that acquire locks while faults are injected one after another. Afterward, the workers finish their pending work and the
/// recorded history is checked.
/// </summary>
internal sealed class Campaign
{
    // The queue entries of a killed worker expire with the queue, 30 seconds after the last poll.
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(60);

    // The handoff window. A new holder can rely on the lock for this long even if its TTL is shorter.
    private static readonly TimeSpan HandoffWindow = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan CleanupPollInterval = TimeSpan.FromMilliseconds(100);

    private const int MaxInjectionAttempts = 20;
    private const int MaxCloseDelayMilliseconds = 600;

    private readonly CampaignPlan _plan;
    private readonly CampaignEnvironment _environment;
    private readonly ServerStatistics _statistics;
    private readonly List<HistoryEvent> _faults = [];
    private readonly List<FaultWindow> _windows = [];

    private Campaign(CampaignPlan plan, CampaignEnvironment environment)
    {
        _plan = plan;
        _environment = environment;
        _statistics = new ServerStatistics(environment.Servers);
    }

    public static async Task<CampaignReport> RunAsync(CampaignPlan plan)
    {
        await using var environment = await CampaignEnvironment.StartAsync(plan);
        return await new Campaign(plan, environment).RunAsync();
    }

    private async Task<CampaignReport> RunAsync()
    {
        var started = Clock.Now;
        await InjectFaultsAsync(started + _plan.Length);
        var events = await _environment.DrainAsync();
        var rules = new CampaignRules
        {
            Windows = _windows,
            KeysAtEnd = await WaitForCleanupAsync(),
            MaxTokenLead = _environment.Servers.GetMaxTokenLead(_environment.HoldOff),
        };
        var channels = await _environment.Servers.GetChannelsAsync();
        HistoryEvent[] history = [.. events.Where(historyEvent => historyEvent is not ResourceUsage), .. _faults];
        return new CampaignReport(_plan, HistoryChecker.Check(history, rules), history, [.. events.OfType<ResourceUsage>()], _statistics, channels);
    }

    private async Task InjectFaultsAsync(TimeSpan end)
    {
        var random = new Random(_plan.Seed);
        CampaignFault[] faults = [.. (_plan.Faults ?? _environment.Servers.Faults).Where(_plan.FaultFilter)];
        var deck = new FaultDeck(faults, random);
        if (_plan.FirstFault is { } first)
        {
            await Task.Delay(_plan.Pause);
            await InjectAndRecordAsync(first, new Random(_plan.Seed));
        }

        while (faults.Length > 0 && !IsOver(end))
        {
            var pauseFactor = 1 + (2 * random.NextDouble());
            await Task.Delay(_plan.Pause * pauseFactor);
            var fault = deck.Next();
            await InjectAndRecordAsync(fault, new Random(random.Next()));
            await _environment.ReplaceCrashedAsync();
            await _statistics.SampleAsync();
        }

        if (_plan.LastFault is { } last)
        {
            await Task.Delay(_plan.Pause);
            await InjectAndRecordAsync(last, new Random(_plan.Seed));
        }
    }

    // A campaign that hasn't reached MinGrants continues past its planned end, but only for a limited time.
    private bool IsOver(TimeSpan end) =>
        Clock.Now >= end && (_environment.CountGrants() >= _plan.MinGrants || Clock.Now >= end + TestTimeouts.LongOperation);

    private async Task InjectAndRecordAsync(CampaignFault fault, Random random)
    {
        var started = Clock.Now;
        var seed = random.Next();
        if (fault.AllowsClosing && random.Next(2) == 0)
        {
            var worker = _environment.Workers[random.Next(_environment.Workers.Count)];
            var closeDelay = TimeSpan.FromMilliseconds(random.Next(MaxCloseDelayMilliseconds));
            await worker.ReplaceProviderAsync(closeDelay);
        }

        var target = await InjectWithRetriesAsync(fault, seed);
        var ended = Clock.Now;
        _faults.Add(new Fault(started, target, fault.Name, ended) { StallsProcess = fault.StallsProcess, IsFailover = fault.IsFailover });
        var isCoveredByHoldOff = fault.LosesData && _environment.Servers.HasRestartHoldOff;
        if (fault.OverlapReason is { } reason && !isCoveredByHoldOff)
        {
            var maxOverlap = _plan.Ttl > HandoffWindow ? _plan.Ttl : HandoffWindow;
            _windows.Add(new FaultWindow(started, ended + maxOverlap, reason));
        }
    }

    // Injects a fault. If the primary is demoted between the lookup and the command, the fault is restarted on the new primary.
    private async Task<string> InjectWithRetriesAsync(CampaignFault fault, int seed)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await fault.InjectAsync(_environment, new Random(seed));
            }
            catch (RedisErrorException error) when (error.Message.StartsWith("READONLY", StringComparison.Ordinal) && attempt < MaxInjectionAttempts)
            {
                await Task.Delay(_plan.Pause);
            }
        }
    }

    // Waits for the remaining keys to expire, and returns those that still exist after the timeout.
    private async Task<IReadOnlyList<string>> WaitForCleanupAsync()
    {
        var started = Clock.Now;
        while (true)
        {
            try
            {
                var leftovers = await FindLeftoverKeysAsync();
                if (leftovers.Count == 0 || Clock.Now - started > CleanupTimeout)
                    return leftovers;
            }
            catch (IOException) when (Clock.Now - started <= CleanupTimeout)
            {
                // Sentinel disconnects all clients of a server whose role it changes.
            }

            await Task.Delay(CleanupPollInterval);
        }
    }

    private async Task<List<string>> FindLeftoverKeysAsync()
    {
        var leftovers = new List<string>();
        var keys = await _environment.Servers.GetKeysAsync();
        foreach (var key in keys.Where(IsLeftover))
        {
            // The lease of a closed or expired session remains until the next caller acquires the lock, so it isn't a leftover.
            // A session that is still live is reported through the session's key.
            var primary = await _environment.Servers.GetPrimaryAsync(key);
            var isSessionLease = await SessionLeases.IsHeldBySessionAsync(primary, key);
            if (!isSessionLease)
                leftovers.Add(key);
        }

        return leftovers;
    }

    private static bool IsLeftover(string key) =>
        !key.StartsWith("locks:token", StringComparison.Ordinal)
        && !key.StartsWith("locks:acks", StringComparison.Ordinal) // It expires after a minute.
        && !key.Contains(CampaignRules.ProbePrefix, StringComparison.Ordinal) // Checked after its fault.
        && !key.EndsWith("}:trace", StringComparison.Ordinal) // The trace of a holder that could not remove it expires after 10 minutes.
        && key != SingleEndpointRedis.ReplicatedKey
        && key != "__Booksleeve_TieBreak"; // The client chooses among multiple primaries by this key.
}
