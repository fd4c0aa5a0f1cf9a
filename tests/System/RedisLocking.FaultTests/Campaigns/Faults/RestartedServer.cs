namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Kills and restarts the servers.</summary>
internal sealed class RestartedServer : CampaignFault
{
    private readonly bool _isPersistent;

    private RestartedServer(bool isPersistent) => _isPersistent = isPersistent;

    /// <summary>Gets the variant for a server that persists each write before it replies.</summary>
    public static RestartedServer WithData { get; } = new(isPersistent: true);

    public static RestartedServer WithoutData { get; } = new(isPersistent: false);

    public override string Name => _isPersistent ? "restart with its data" : "restart without its data";

    public override string? OverlapReason => _isPersistent ? null : "it restarts without its data";

    public override bool LosesData => !_isPersistent;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var downtime = RandomDuration(random, 0, 800);
        foreach (var server in environment.Servers.All)
        {
            await server.KillAsync();
            await Task.Delay(downtime);
            await server.RestartAsync();
        }

        return "redis";
    }
}
