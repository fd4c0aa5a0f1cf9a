using RedisLocking.FaultTests.Campaigns.Faults;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Returns faults in shuffled order, so that each occurs once before any is repeated.</summary>
internal sealed class FaultDeck(IReadOnlyList<CampaignFault> faults, Random random)
{
    private readonly Queue<CampaignFault> _remaining = [];

    public CampaignFault Next()
    {
        if (_remaining.Count == 0)
        {
            var shuffled = faults.ToArray();
            random.Shuffle(shuffled);
            foreach (var fault in shuffled)
                _remaining.Enqueue(fault);
        }

        return _remaining.Dequeue();
    }
}
