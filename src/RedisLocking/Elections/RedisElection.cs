using System.Runtime.CompilerServices;
using RedisLocking.Connections;
using RedisLocking.Contention;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Elections;

/// <summary>A candidate of an election in Redis.</summary>
/// <param name="candidate">The lock of the election.</param>
/// <param name="kind">The kind of that lock.</param>
/// <param name="connection">The connection that observers subscribe on.</param>
/// <param name="observers">All observers of this process.</param>
internal sealed class RedisElection(RedisLock candidate, ElectionKind kind, RedisConnection connection, ElectionObservers observers) : Election(candidate.Name)
{
    public override async ValueTask<LeaderInfo?> GetLeaderAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(observers.IsClosed, typeof(ILockProvider));
        await kind.Host.Background.WaitAsync(Name, cancellationToken).ConfigureAwait(false);
        try
        {
            return (await kind.LookAsync(candidate.Keys).ConfigureAwait(false))?.Leader;
        }
        catch (StoreFailure failure)
        {
            throw Unavailable(failure);
        }
    }

    public override async IAsyncEnumerable<LeadershipChange> ObserveAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(observers.IsClosed, typeof(ILockProvider));
        var ear = new LeaderChangeSignal(connection, kind.Host.Wheel, kind.Host.Clock, candidate.Keys.LeaderChannel);
        await using var listening = ear.ConfigureAwait(false);
        observers.Add(ear, candidate.Keys.Lock);
        try
        {
            var sequence = new LeadershipSequence();
            var answered = true;
            while (true)
            {
                // Subscribes first and reads the leader after that, so that no later change is missed.
                var next = await ear.NextAsync().ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                if (observers.IsClosed)
                    throw new LockUnavailableException(Name, $"The provider was closed while election '{Name}' was observed.");
                LeadershipChange? change = null;
                try
                {
                    change = sequence.Look(await kind.LookAsync(candidate.Keys).ConfigureAwait(false));
                    answered = true;
                }
                catch (StoreFailure failure) when (failure.OfLock is null)
                {
                    if (answered)
                        kind.Host.Logger.ElectionUnseen(Name, failure.Message);
                    answered = false;
                }
                catch (StoreFailure otherKind)
                {
                    throw Unavailable(otherKind);
                }

                if (change is not null)
                    yield return change;
                await next.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            observers.Remove(ear);
        }
    }

    protected override async ValueTask<LockLease?> CampaignCoreAsync(string value, TimeSpan wait, CancellationToken cancellationToken)
    {
        var asked = new CampaignWait(wait, kind.Host.Clock.Provider);
        while (true)
        {
            if (await candidate.TryAcquireAsync(asked.Left, cancellationToken).ConfigureAwait(false) is not RedisLeadership leadership)
                return null;
            try
            {
                if (await leadership.TryProclaimAsync(value).ConfigureAwait(false) && leadership.IsLive)
                    return leadership;
            }
            catch (LockUnavailableException failure) when (asked.Left != TimeSpan.Zero && candidate.WaitsOut(failure))
            {
                // The next attempt waits for Redis.
            }
            catch
            {
                await leadership.DisposeAsync().ConfigureAwait(false);
                throw;
            }

            // The leadership ended before the value was proclaimed, because it was taken away or this process was paused.
            await leadership.DisposeAsync().ConfigureAwait(false);
        }
    }

    private LockUnavailableException Unavailable(StoreFailure failure) => failure.OfLock is { } rest
        ? new LockUnavailableException(Name, $"Lock '{Name}' {rest}.", failure) { IsOtherKind = failure.IsOtherKind }
        : new LockUnavailableException(Name, $"The leader of election '{Name}' is unknown: {failure.Message}.", failure);
}
