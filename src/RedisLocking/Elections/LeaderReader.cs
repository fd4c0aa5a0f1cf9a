using System.Diagnostics.CodeAnalysis;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;

namespace RedisLocking.Elections;

/// <summary>Reads the leader of one election for all of its observers in a provider, using one subscription and one read at a time.</summary>
/// <remarks>
/// The result of a read, including an error, is delivered only to the observers that were added before the read was sent. A new observer triggers a
/// read, so it never receives a state from before it was added. Observers that are added during a read share the next one.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "Each run disposes its signal.")]
internal sealed class LeaderReader(ElectionKind kind, LockKeys keys, RedisConnection connection)
{
    private readonly Lock _gate = new();
    private readonly HashSet<ElectionObserver> _observers = [];
    private volatile ChangeSignal? _signal;
    private bool _isOutageLogged;

    public bool HasObservers
    {
        get
        {
            lock (_gate)
                return _observers.Count > 0;
        }
    }

    public void Add(ElectionObserver observer)
    {
        lock (_gate)
            _observers.Add(observer);
        Wake();
    }

    public void Remove(ElectionObserver observer)
    {
        lock (_gate)
        {
            var wasRemoved = _observers.Remove(observer);

            // After the last observer has left, wake the loop so that it exits and unsubscribes.
            if (wasRemoved && _observers.Count == 0)
                Wake();
        }
    }

    /// <summary>Triggers a read that is sent after this call.</summary>
    public void Wake() => _signal?.Wake();

    /// <summary>Fails all observers, because the provider is being disposed.</summary>
    public void Close() =>
        FailObservers(GetObservers(), () => new LockUnavailableException(keys.Name, $"The provider was closed while election '{keys.Name}' was observed."));

    /// <summary>Subscribes, reads the leader until no observers remain, and then unsubscribes.</summary>
    public async Task RunAsync()
    {
        var signal = new ChangeSignal(connection, kind.Host.Wheel, kind.Host.Clock, keys.LeaderChannel);
        _signal = signal;
        await using var subscription = signal.ConfigureAwait(false);
        while (HasObservers)
        {
            // Get the task before reading, so that any change or observer that this read misses completes the task.
            var nextSignal = await signal.NextAsync().ConfigureAwait(false);
            var observers = GetObservers();
            if (observers.Length == 0)
                return;

            await ReadAsync(observers).ConfigureAwait(false);
            await nextSignal.ConfigureAwait(false);
        }
    }

    private async Task ReadAsync(ElectionObserver[] observers)
    {
        try
        {
            var state = await kind.ReadLeaderAsync(keys).ConfigureAwait(false);
            _isOutageLogged = false;
            foreach (var observer in observers)
                observer.Offer(state);
        }
        catch (StoreFailure outage) when (outage.LockProblem is null)
        {
            foreach (var observer in observers)
                observer.DiscardUnread();
            if (!_isOutageLogged && HasObservers)
            {
                _isOutageLogged = true;
                kind.Host.GetLogger(outage).LeaderUnknown(keys.Name, outage.Message);
            }
        }
        catch (StoreFailure failure)
        {
            FailObservers(observers, () => ElectionKind.CreateReadException(keys.Name, failure));
        }
        catch (Exception failure)
        {
            FailObservers(observers, () => failure);
        }
    }

    // This method takes a factory so that each observer can receive a separate exception instance, because throwing an exception modifies its stack
    // trace. Only for an unexpected exception do all observers receive the same instance.
    private void FailObservers(ElectionObserver[] observers, Func<Exception> createFailure)
    {
        foreach (var observer in observers)
        {
            observer.Fail(createFailure());
            Remove(observer);
        }
    }

    private ElectionObserver[] GetObservers()
    {
        lock (_gate)
            return [.. _observers];
    }
}
