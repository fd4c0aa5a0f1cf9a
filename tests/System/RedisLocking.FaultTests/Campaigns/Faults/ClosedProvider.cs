namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>
/// Makes a worker close providers with <c>DisposeAsync</c> while callers contend for locks with a long TTL. None of the locks can remain held
/// afterward.
/// </summary>
internal sealed class ClosedProvider : CampaignFault
{
    private const int Rounds = 2;

    public override string Name => "closed provider";

    public override bool AllowsClosing => false;

    public override async Task<string> InjectAsync(CampaignEnvironment environment, Random random)
    {
        var worker = environment.Workers[random.Next(environment.Workers.Count)];

        // Delay the replies, so that more calls are in flight when the provider is closed.
        worker.Access.DelayReplies(RandomDuration(random, 5, 25));
        for (var round = 0; round < Rounds; round++)
        {
            var prefix = ProbeLocks.NewPrefix(random);
            await worker.SendAsync(FormattableString.Invariant($"close {prefix} {random.Next(100, 300)}"));
            await ProbeLocks.WaitForReleaseOrRecordStuckAsync(environment, worker, prefix);
        }

        worker.Access.DelayReplies(TimeSpan.Zero);
        return worker.Name;
    }
}
