using System.Collections.Immutable;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>
/// Represents a list of previous entry states, sorted by their position in the store's history. Adding, removing and finding a state take logarithmic time.
/// </summary>
internal sealed class StateLog
{
    private static readonly Comparer<RetainedState> ByPosition =
        Comparer<RetainedState>.Create(static (left, right) => ChangePositions.Order.Compare(left.Position, right.Position));

    private readonly ImmutableSortedSet<RetainedState>.Builder _states = ImmutableSortedSet.CreateBuilder(ByPosition);

    public int Count => _states.Count;

    /// <summary>Gets the oldest state, or null if the log is empty.</summary>
    public RetainedState? First => _states.Min;

    /// <summary>Gets the newest state, or null if the log is empty.</summary>
    public RetainedState? Last => _states.Max;

    public void Add(RetainedState state) => _states.Add(state);

    public void Remove(RetainedState state) => _states.Remove(state);

    /// <summary>Enumerates the states after a position. The log must not be modified during the enumeration.</summary>
    public IEnumerable<RetainedState> GetAfter(ChangePosition position)
    {
        // Only the position is compared. If no state has it, IndexOf returns the bitwise complement of the index of the next state.
        var searchKey = new RetainedState(Key: "", position, Since: 0, Before: null, ExpiresAt: null);
        var matchIndex = _states.IndexOf(searchKey);
        var startIndex = matchIndex >= 0 ? matchIndex + 1 : ~matchIndex;
        for (var index = startIndex; index < _states.Count; index++)
            yield return _states[index];
    }
}

/// <summary>Represents the state of an entry before a change.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Position">The position of the change.</param>
/// <param name="Since">The revision of the entry's previous change, or 0 if none is known.</param>
/// <param name="Before">The entry before the change, or null if it didn't exist.</param>
/// <param name="ExpiresAt">The expiration time of that entry in Unix microseconds, or null if it had no TTL.</param>
internal sealed record RetainedState(string Key, ChangePosition Position, long Since, StoredEntry? Before, long? ExpiresAt);
