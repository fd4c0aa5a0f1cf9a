using System.Runtime.CompilerServices;
using RedisLocking.Acquisition;
using RedisLocking.Connections;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.Scripting;

namespace RedisLocking.Elections;

/// <summary>Represents a candidate in an election in Redis.</summary>
/// <remarks>
/// To <em>campaign</em> is to wait for the election's lock. The candidate that acquires it is the leader, and <em>proclaims</em> (publishes) a value for
/// observers.
/// </remarks>
/// <param name="candidate">The lock of the election.</param>
/// <param name="kind">The lock type of the election.</param>
/// <param name="connection">The connection that observers subscribe on.</param>
/// <param name="observers">All observers of the provider.</param>
internal sealed class RedisElection(RedisLock candidate, ElectionKind kind, RedisConnection connection, ElectionObservers observers)
    : Election(candidate.Name)
{
    public override async ValueTask<LeaderInfo?> GetLeaderAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(observers.IsClosed, typeof(ILockProvider));
        await kind.Host.Background.WaitAsync(Name, cancellationToken).ConfigureAwait(false);
        try
        {
            var proclamation = await kind.ReadLeaderAsync(candidate.Keys).ConfigureAwait(false);
            return proclamation?.Leader;
        }
        catch (StoreFailure failure)
        {
            throw ElectionKind.CreateReadException(Name, failure);
        }
    }

    public override async IAsyncEnumerable<LeadershipChange> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await kind.Host.Background.WaitAsync(Name, cancellationToken).ConfigureAwait(false);
        var observer = new ElectionObserver();
        var reader = observers.Add(observer, kind, candidate.Keys, connection);
        try
        {
            var sequence = new LeadershipSequence();
            while (true)
            {
                var state = await observer.ReadAsync(cancellationToken).ConfigureAwait(false);
                var change = sequence.Update(state);
                if (change is not null)
                    yield return change;
            }
        }
        finally
        {
            reader.Remove(observer);
        }
    }

    protected override async ValueTask<LockLease?> CampaignCoreAsync(string value, TimeSpan wait, CancellationToken cancellationToken)
    {
        var budget = new WaitBudget(kind.Host.Clock.Provider, wait);
        while (true)
        {
            var lease = await candidate.TryAcquireAsync(budget.Remaining, cancellationToken).ConfigureAwait(false);
            if (lease is not RedisLeadership leadership)
                return null;

            try
            {
                var isProclaimed = await leadership.TryProclaimAsync(value).ConfigureAwait(false);
                if (isProclaimed && leadership.IsLive)
                    return leadership;
            }
            catch (LockUnavailableException failure) when (budget.Remaining != TimeSpan.Zero && candidate.ContinuesWaitingAfter(failure))
            {
                // The next attempt waits until Redis is available.
            }
            catch
            {
                await leadership.DisposeAsync().ConfigureAwait(false);
                throw;
            }

            // The value wasn't proclaimed, for example because the lock was force-released or this process was paused. Release it and campaign again.
            await leadership.DisposeAsync().ConfigureAwait(false);
        }
    }
}
