using RedisLocking.FaultTests.Campaigns.Workers;

namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// A worker's logger, its listener for metrics or for spans, its callbacks of <c>Lost</c>, or all of them are slow, block or throw, for longer
/// than a TTL. The worker keeps its leases, or their tokens fire in time.
/// </summary>
internal sealed class BadApplicationCode : ProbedFault
{
    private static readonly string[] Parts = ["logger", "meters", "activities", "lost"];

    private readonly Func<Random, string> _command;
    private readonly bool _isPartitioned;

    private BadApplicationCode(string name, Func<Random, string> command, bool isPartitioned = false) =>
        (Name, _command, _isPartitioned) = (name, command, isPartitioned);

    public static BadApplicationCode Slow { get; } = new("slow application code", random => FormattableString.Invariant($"delay {random.Next(3, 800)}"));

    public static BadApplicationCode Blocked { get; } = new("blocked application code", _ => "block");

    public static BadApplicationCode Throwing { get; } = new("throwing application code", _ => "throw");

    public override string Name { get; }

    /// <summary>The same while the worker cannot reach Redis.</summary>
    public BadApplicationCode InPartition() => new($"{Name} in a partition", _command, isPartitioned: true);

    protected override async Task HappenToAsync(CampaignWorker worker, Random random)
    {
        var parts = random.Next(2) == 0 ? string.Join(' ', Parts) : Parts[random.Next(Parts.Length)];
        var length = Between(random, 2500, 4500);
        await worker.TellAsync($"plug {parts}");
        await KeepLeasesAsync(worker);
        await worker.TellAsync(_command(random));
        await (_isPartitioned ? PartitionAsync(worker, length) : Task.Delay(length));
    }
}
