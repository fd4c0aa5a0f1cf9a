using System.Runtime.CompilerServices;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.Testing.Faults;
using RedisLocking.Testing.Leases;
using RedisLocking.Testing.Locks;

namespace RedisLocking.Testing.Elections;

/// <summary>A candidate of the in-memory provider, with the faults that the test sets.</summary>
/// <param name="name">The name of the election.</param>
/// <param name="newInside">Creates the candidate of the in-memory provider.</param>
/// <param name="maxHold">The longest leadership.</param>
/// <param name="store">The shared state of this <see cref="TestLocks"/>.</param>
/// <param name="session">If the election belongs to a session: called for each leadership.</param>
internal sealed class TestElection(LockName name, Func<IElection> newInside, TimeSpan? maxHold, TestStore store, Action<TestLease>? session = null) : Election(name)
{
    /// <summary>The value that the leader proclaims if the test holds the lock.</summary>
    private const string OtherLeader = "somebody else";

    public override async ValueTask<LeaderInfo?> GetLeaderAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await store.ReachOrRecordAsync([Name], token: null, cancellationToken).ConfigureAwait(false);
        await CandidateFor("").TakeForOtherHolderAsync().ConfigureAwait(false);
        return await newInside().GetLeaderAsync(cancellationToken).ConfigureAwait(false);
    }

    public override async IAsyncEnumerable<LeadershipChange> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var hasReported = false;
        LeaderInfo? reported = null;
        while (true)
        {
            await ReachAsync(cancellationToken).ConfigureAwait(false);
            await CandidateFor("").TakeForOtherHolderAsync().ConfigureAwait(false);
            await foreach (var change in newInside().ObserveAsync(cancellationToken).ConfigureAwait(false))
            {
                // The leader is unknown during an outage. The observer reads it again when the store answers.
                if (store.Faults.Find<OutageFault>(Name) is not null)
                    break;
                if (hasReported && Equals(change.Leader, reported))
                    continue;
                var next = new LeadershipChange(change.Leader, reported);
                (hasReported, reported) = (true, change.Leader);
                yield return next;

                // A read that begins during an outage could otherwise be reported just after it.
                if (store.Faults.Find<OutageFault>(Name) is not null)
                    break;
            }
        }
    }

    protected override async ValueTask<LockLease?> CampaignCoreAsync(string value, TimeSpan wait, CancellationToken cancellationToken) =>
        (LockLease?)await CandidateFor(value).TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);

    private TestLock CandidateFor(string value) => new(
        new CandidateLock(Name, newInside, value), new CandidateLock(Name, () => store.Inside.Election(Name), OtherLeader), maxHold, isSemaphore: false, store, session)
    {
        IsCampaign = true,
    };

    private async ValueTask ReachAsync(CancellationToken cancellationToken)
    {
        while (await store.ReachAsync([Name], cancellationToken).ConfigureAwait(false) is { Outage: var outage })
        {
            var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            outage.RunWhenOver(over.SetResult);
            await over.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
