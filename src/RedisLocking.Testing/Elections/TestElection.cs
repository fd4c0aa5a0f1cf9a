using System.Runtime.CompilerServices;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.Testing.Faults;
using RedisLocking.Testing.Leases;
using RedisLocking.Testing.Locks;

namespace RedisLocking.Testing.Elections;

/// <summary>Wraps a candidate of the in-memory provider and applies the faults that the test configures.</summary>
/// <param name="name">The name of the election.</param>
/// <param name="createInner">A delegate that creates a candidate of the in-memory provider.</param>
/// <param name="maxHold">The maximum duration of a leadership.</param>
/// <param name="store">The shared state of this <see cref="TestLocks"/>.</param>
/// <param name="onSessionLease">A delegate that is called for each leadership if the election belongs to a session.</param>
internal sealed class TestElection(LockName name, Func<IElection> createInner, TimeSpan? maxHold, TestStore store, Action<TestLease>? onSessionLease = null)
    : Election(name)
{
    /// <summary>The value that the simulated leader proclaims if the test simulates another holder of the election's lock.</summary>
    private const string OtherLeader = "somebody else";

    public override async ValueTask<LeaderInfo?> GetLeaderAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        await store.SimulateCallAndRecordOutageAsync([Name], fencingToken: null, cancellationToken).ConfigureAwait(false);
        await ElectSimulatedHolderAsync().ConfigureAwait(false);
        return await createInner().GetLeaderAsync(cancellationToken).ConfigureAwait(false);
    }

    public override async IAsyncEnumerable<LeadershipChange> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var hasReported = false;
        LeaderInfo? reportedLeader = null;
        while (true)
        {
            await WaitUntilAvailableAsync(cancellationToken).ConfigureAwait(false);
            await ElectSimulatedHolderAsync().ConfigureAwait(false);
            await foreach (var change in createInner().ObserveAsync(cancellationToken).ConfigureAwait(false))
            {
                // The leader is unknown during an outage. The observer reads it again after the outage.
                if (HasOutage())
                    break;
                if (hasReported && Equals(change.Leader, reportedLeader))
                    continue;

                var next = new LeadershipChange(change.Leader, reportedLeader);
                hasReported = true;
                reportedLeader = change.Leader;
                yield return next;

                // Check again before the next read, because a read that starts during an outage could otherwise be reported just after it.
                if (HasOutage())
                    break;
            }
        }
    }

    protected override async ValueTask<LockLease?> CampaignCoreAsync(string value, TimeSpan wait, CancellationToken cancellationToken) =>
        (LockLease?)await CreateCandidate(value).TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);

    private bool HasOutage() => store.Faults.Find<OutageFault>(Name) is not null;

    // If the test simulates another holder of the lock, make that holder the leader. The candidate that is created here never campaigns, so its
    // value is unused.
    private ValueTask ElectSimulatedHolderAsync() => CreateCandidate(value: "").AcquireForSimulatedHolderAsync();

    private TestLock CreateCandidate(string value)
    {
        var candidate = new CandidateLock(Name, createInner, value);
        var simulatedCandidate = new CandidateLock(Name, () => store.Inner.Election(Name), OtherLeader);
        return new TestLock(candidate, simulatedCandidate, maxHold, isSemaphore: false, store, onSessionLease) { IsCampaign = true };
    }

    private async ValueTask WaitUntilAvailableAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var failure = await store.SimulateCallAsync([Name], cancellationToken).ConfigureAwait(false);
            if (failure is not { Outage: var outage })
                return;

            var recovered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            outage.RunWhenOver(recovered.SetResult);
            await recovered.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
