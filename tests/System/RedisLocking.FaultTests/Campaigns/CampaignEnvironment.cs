using RedisLocking.FaultTests.Campaigns.Servers;
using RedisLocking.FaultTests.Campaigns.Workers;
using RedisLocking.FaultTests.Histories;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Contains the servers and workers that a campaign injects faults into.</summary>
internal sealed class CampaignEnvironment : IAsyncDisposable
{
    /// <summary>The lock names that workers choose from.</summary>
    public static readonly string[] LockNames = ["m0", "m1", "m2", "catalog", "slots"];

    private readonly CampaignPlan _plan;

    // The separate server that receives the workers' fenced writes. No faults are injected into it.
    private readonly RedisServer _register;
    private readonly List<CampaignWorker> _exited = [];
    private readonly CampaignWorker[] _workers;
    private int _startedCount;

    private CampaignEnvironment(CampaignPlan plan, CampaignServers servers, RedisServer register)
    {
        _plan = plan;
        Servers = servers;
        _register = register;
        _workers = new CampaignWorker[plan.WorkerCount];
    }

    public CampaignServers Servers { get; }

    /// <summary>Gets the <c>RestartHoldOff</c> value for workers that set one.</summary>
    public TimeSpan HoldOff => _plan.Ttl;

    /// <summary>Gets the current workers.</summary>
    public IReadOnlyList<CampaignWorker> Workers => _workers;

    public static async Task<CampaignEnvironment> StartAsync(CampaignPlan plan)
    {
        var servers = await plan.StartServers();
        var register = await RedisServer.StartAsync();
        var environment = new CampaignEnvironment(plan, servers, register);
        try
        {
            for (var index = 0; index < plan.WorkerCount; index++)
                environment._workers[index] = await environment.StartWorkerAsync();
            return environment;
        }
        catch
        {
            await environment.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills a worker and starts a replacement. Returns the name of the killed worker.</summary>
    public async Task<string> ReplaceAsync(int index)
    {
        var killed = _workers[index];
        await killed.KillAsync();
        _exited.Add(killed);
        _workers[index] = await StartWorkerAsync();
        return killed.Name;
    }

    /// <summary>Replaces each crashed worker, so that the campaign can continue.</summary>
    public async Task ReplaceCrashedAsync()
    {
        for (var index = 0; index < _workers.Length; index++)
        {
            if (_workers[index].HasExited)
                await ReplaceAsync(index);
        }
    }

    /// <summary>Returns the number of acquisitions so far, including those by workers that have exited.</summary>
    public int CountGrants() => _exited.Union(_workers).Sum(worker => worker.CountGrants());

    /// <summary>Stops all workers after their pending work completes, and returns all recorded events.</summary>
    public async Task<IReadOnlyList<HistoryEvent>> DrainAsync()
    {
        await Task.WhenAll(_workers.Select(worker => worker.StopAsync()));
        _exited.AddRange(_workers);
        return [.. _exited.SelectMany(worker => worker.GetEvents())];
    }

    public async ValueTask DisposeAsync()
    {
        // An element of _workers is null if startup failed before that worker was started.
        foreach (var worker in _exited.Concat(_workers).OfType<CampaignWorker>().Distinct())
            await worker.DisposeAsync();
        await Servers.DisposeAsync();
        await _register.DisposeAsync();
    }

    private Task<CampaignWorker> StartWorkerAsync()
    {
        var number = ++_startedCount;
        var workerSeed = _plan.Seed + (1000 * number);
        return CampaignWorker.StartAsync(
            $"w{number}", workerSeed, _plan, Servers.Connect(), _register, releasesInBackground: number % 2 == 0);
    }
}
