using RedisLocking.FaultTests.Campaigns.Workers;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Makes a worker's logger, metric listener, activity listener, <c>Lost</c> callbacks, or all of them slow, block, or throw for longer than a TTL.
/// The worker must either retain its leases or cancel their <c>Lost</c> tokens in time.
/// </summary>
internal sealed class BadApplicationCode : ProbedFault
{
    private static readonly string[] Components = ["logger", "meters", "activities", "lost"];

    private readonly Func<Random, string> _createCommand;
    private readonly bool _isPartitioned;

    private BadApplicationCode(string name, Func<Random, string> createCommand, bool isPartitioned = false)
    {
        Name = name;
        _createCommand = createCommand;
        _isPartitioned = isPartitioned;
    }

    public static BadApplicationCode Slow { get; } = new("slow application code", random => FormattableString.Invariant($"delay {random.Next(3, 800)}"));

    public static BadApplicationCode Blocked { get; } = new("blocked application code", _ => "block");

    public static BadApplicationCode Throwing { get; } = new("throwing application code", _ => "throw");

    public override string Name { get; }

    /// <summary>Returns a variant of this fault during which the worker can't reach Redis.</summary>
    public BadApplicationCode InPartition() => new($"{Name} in a partition", _createCommand, isPartitioned: true);

    protected override async Task InjectIntoAsync(CampaignWorker worker, Random random)
    {
        var components = random.Next(2) == 0 ? string.Join(' ', Components) : Components[random.Next(Components.Length)];
        var length = RandomDuration(random, 2500, 4500);
        await worker.SendAsync($"plug {components}");
        await KeepLeasesAsync(worker);
        await worker.SendAsync(_createCommand(random));
        if (_isPartitioned)
            await PartitionAsync(worker, length);
        else
            await Task.Delay(length);
    }
}
