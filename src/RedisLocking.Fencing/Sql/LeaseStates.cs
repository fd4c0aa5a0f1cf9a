using System.Runtime.CompilerServices;

namespace RedisLocking.Sql;

/// <summary>Represents state that <see cref="LeaseStates"/> attaches to a lease.</summary>
internal interface ILeaseState
{
    /// <summary>Gets the value that distinguishes the states of one type, or null if a lease has only one.</summary>
    string? Key => null;
}

/// <summary>Holds all fencing state that belongs to a lease, for as long as that lease is alive. All connections and contexts share it.</summary>
internal sealed class LeaseStates
{
    private static readonly ConditionalWeakTable<ILockLease, LeaseStates> ByLease = [];

    private readonly Lock _gate = new();
    private volatile ILeaseState[] _states = [];

    public static LeaseStates From(ILockLease lease) => ByLease.GetOrAdd(lease, static _ => new LeaseStates());

    public TState? Find<TState>(string? key = null)
        where TState : class, ILeaseState
    {
        foreach (var state in _states)
        {
            if (state is TState found && state.Key == key)
                return found;
        }

        return null;
    }

    public bool Exists<TState>(Predicate<TState> match)
        where TState : class, ILeaseState
    {
        foreach (var state in _states)
        {
            if (state is TState found && match(found))
                return true;
        }

        return false;
    }

    /// <summary>Returns the existing state with the same type and key, or adds <paramref name="created"/> and returns it.</summary>
    public TState GetOrAdd<TState>(TState created)
        where TState : class, ILeaseState
    {
        lock (_gate)
        {
            if (Find<TState>(created.Key) is { } existing)
                return existing;

            _states = [.. _states, created];
            return created;
        }
    }
}
