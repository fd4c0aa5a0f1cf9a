using System.Runtime.CompilerServices;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Elections;

namespace RedisLocking.Elections;

/// <summary>Represents a candidate of an in-memory election.</summary>
internal sealed class InMemoryElection(InMemoryLock candidate, InMemoryLockTable table) : Election(candidate.Name)
{
    public override ValueTask<LeaderInfo?> GetLeaderAsync(CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<LeaderInfo?>(cancellationToken);
        try
        {
            return new ValueTask<LeaderInfo?>(table.FindLeader(Name, out _)?.Leader);
        }
        catch (LockUnavailableException lockTypeMismatch)
        {
            return ValueTask.FromException<LeaderInfo?>(lockTypeMismatch);
        }
    }

    public override async IAsyncEnumerable<LeadershipChange> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(table.IsClosed, typeof(InMemoryLockProvider));
        var sequence = new LeadershipSequence();
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (table.IsClosed)
                throw new LockUnavailableException(Name, $"The provider was disposed while election '{Name}' was observed.");
            var leader = table.FindLeader(Name, out var nextChange);
            var change = sequence.Update(leader);
            if (change is not null)
                yield return change;
            await nextChange.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    protected override async ValueTask<LockLease?> CampaignCoreAsync(string value, TimeSpan wait, CancellationToken cancellationToken)
    {
        var budget = new WaitBudget(table.Time, wait);
        while (true)
        {
            var lease = await candidate.TryAcquireAsync(budget.Remaining, cancellationToken).ConfigureAwait(false);
            if (lease is not InMemoryLeadership leadership)
                return null;
            if (leadership.TryProclaim(value))
                return leadership;

            // The leadership was lost before the value was proclaimed.
            await leadership.DisposeAsync().ConfigureAwait(false);
            ObjectDisposedException.ThrowIf(table.IsClosed, typeof(InMemoryLockProvider));
        }
    }
}
