namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>A worker closes providers with <c>DisposeAsync</c> while callers take turns at locks with a long TTL. None of these may stay taken.</summary>
internal sealed class ClosedProvider : CampaignFault
{
    private const int Rounds = 2;

    public override string Name => "closed provider";

    public override bool AllowsClosing => false;

    public override async Task<string> HappenAsync(Arena arena, Random random)
    {
        var worker = arena.Workers[random.Next(arena.Workers.Count)];

        // With a delay, the closing meets more calls that are on their way.
        worker.Access.DelayReplies(Between(random, 5, 25));
        for (var round = 0; round < Rounds; round++)
        {
            var prefix = ProbeLocks.NewPrefix(random);
            await worker.TellAsync(FormattableString.Invariant($"close {prefix} {random.Next(100, 300)}"));
            await ProbeLocks.FindStuckAsync(arena, worker, prefix);
        }

        worker.Access.DelayReplies(TimeSpan.Zero);
        return worker.Name;
    }
}
