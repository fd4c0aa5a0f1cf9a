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
    private static readonly TimeSpan UntilNothingIsLeft = TimeSpan.FromSeconds(60);

    // The handoff window. A new holder can rely on the lock for this long even if its TTL is shorter.
    private static readonly TimeSpan Claim = TimeSpan.FromSeconds(1);

    private const int MostAttempts = 20;
    private const int LatestClosingMilliseconds = 600;

    private readonly CampaignPlan _plan;
    private readonly Arena _arena;
    private readonly ServerFigures _figures;
    private readonly List<HistoryEvent> _faults = [];
    private readonly List<Window> _windows = [];

    private Campaign(CampaignPlan plan, Arena arena)
    {
        _plan = plan;
        _arena = arena;
        _figures = new ServerFigures(arena.Servers);
    }

    public static async Task<CampaignReport> RunAsync(CampaignPlan plan)
    {
        await using var arena = await Arena.StartAsync(plan);
        return await new Campaign(plan, arena).RunAsync();
    }

    private async Task<CampaignReport> RunAsync()
    {
        var began = Clock.Now;
        await PlayAsync(began + _plan.Length);
        var events = await _arena.DrainAsync();
        var rules = new CampaignRules { Windows = _windows, KeysAtEnd = await KeysAtEndAsync(), MostTokenLead = _arena.Servers.MostTokenLead(_arena.HoldOff) };
        var channels = await _arena.Servers.ChannelsAsync();
        HistoryEvent[] story = [.. events.Where(one => one is not Figures), .. _faults];
        return new CampaignReport(_plan, HistoryChecker.Check(story, rules), story, [.. events.OfType<Figures>()], _figures, channels);
    }

    private async Task PlayAsync(TimeSpan end)
    {
        var random = new Random(_plan.Seed);
        CampaignFault[] faults = [.. (_plan.Faults ?? _arena.Servers.Faults).Where(_plan.Plays)];
        var deck = new Deck(faults, random);
        if (_plan.First is { } first)
        {
            await Task.Delay(_plan.Pause);
            await HappenAsync(first, new Random(_plan.Seed));
        }

        while (faults.Length > 0 && !IsOver(end))
        {
            await Task.Delay(_plan.Pause * (1 + (2 * random.NextDouble())));
            await HappenAsync(deck.Next(), new Random(random.Next()));
            await _arena.ReplaceCrashedAsync();
            await _figures.TakeAsync();
        }

        if (_plan.Last is { } last)
        {
            await Task.Delay(_plan.Pause);
            await HappenAsync(last, new Random(_plan.Seed));
        }
    }

    private bool IsOver(TimeSpan end) => Clock.Now >= end && (_arena.CountGrants() >= _plan.LeastGrants || Clock.Now >= end + Patience.ForWork);

    private async Task HappenAsync(CampaignFault fault, Random random)
    {
        var began = Clock.Now;
        var seed = random.Next();
        if (fault.AllowsClosing && random.Next(2) == 0)
            await _arena.Workers[random.Next(_arena.Workers.Count)].ReplaceProviderAsync(TimeSpan.FromMilliseconds(random.Next(LatestClosingMilliseconds)));
        var befell = await PlayAsync(fault, seed);
        var ended = Clock.Now;
        _faults.Add(new Fault(began, befell, fault.Name, ended) { Stops = fault.Stops });
        if (fault.Opens is { } why && !(fault.LosesData && _arena.Servers.AreHeldOff))
            _windows.Add(new Window(began, ended + (_plan.Ttl > Claim ? _plan.Ttl : Claim), why));
    }

    // Injects a fault. If the primary is demoted between the lookup and the command, the fault is restarted on the new primary.
    private async Task<string> PlayAsync(CampaignFault fault, int seed)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await fault.HappenAsync(_arena, new Random(seed));
            }
            catch (RedisErrorException moved) when (moved.Message.StartsWith("READONLY", StringComparison.Ordinal) && attempt < MostAttempts)
            {
                await Task.Delay(_plan.Pause);
            }
        }
    }

    private async Task<IReadOnlyList<string>> KeysAtEndAsync()
    {
        for (var began = Clock.Now; ;)
        {
            var left = new List<string>();
            foreach (var key in (await _arena.Servers.KeysAsync()).Where(IsLeft))
            {
                // The lease of a closed or expired session remains until the next caller acquires the lock. A live session is detected by its own key.
                if (!await SessionLeases.HoldsAsync(await _arena.Servers.PrimaryOfAsync(key), key))
                    left.Add(key);
            }

            if (left.Count == 0 || Clock.Now - began > UntilNothingIsLeft)
                return left;
            await Task.Delay(100);
        }
    }

    private static bool IsLeft(string key) =>
        !key.StartsWith("locks:token", StringComparison.Ordinal)
        && !key.StartsWith("locks:acks", StringComparison.Ordinal) // It expires after a minute.
        && !key.Contains(CampaignRules.ProbePrefix, StringComparison.Ordinal) // Checked after its fault.
        && !key.EndsWith("}:trace", StringComparison.Ordinal) // The trace of a holder that could not remove it expires after 10 minutes.
        && key != RedisBehindOneName.ReplicatedKey
        && key != "__Booksleeve_TieBreak"; // The client chooses among multiple primaries by this key.
}
