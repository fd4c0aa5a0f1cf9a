namespace RedisLocking.Optimistic;

/// <summary>Something that a body reads or writes: an entry, the version of a group, or the next number of a sequence.</summary>
/// <param name="Kind">What it is: the kind of the operation that reads it.</param>
/// <param name="Name">The key or the name.</param>
/// <param name="Range">The range of a sequence, if the body named one.</param>
internal readonly record struct StmKey(OperationKind Kind, string Name, SequenceOptions? Range = null)
{
    public static StmKey Entry(string key) => new(OperationKind.Get, EntryKey.Checked(key));

    public static StmKey Group(string name) => new(OperationKind.GetGroup, name);

    public static StmKey Sequence(string name, SequenceOptions? range = null) => new(OperationKind.Next, name, range);

    /// <summary>The operation that reads it.</summary>
    public Operation Read => Kind switch
    {
        OperationKind.Get => Operation.Get(Name),
        OperationKind.GetGroup => Operation.GetGroup(Name),
        _ => Operation.Next(Name, count: 0, Range),
    };

    /// <summary>
    /// The condition that it still has the version of this state. For a sequence, the next number must be the same. If its range has changed,
    /// the store throws <see cref="SequenceRangeException"/>.
    /// </summary>
    public Comparison Is(StmState state) => Kind switch
    {
        OperationKind.Get => Compare.Version(Name).Equal(state.Version),
        OperationKind.GetGroup => Compare.Group(Name).Equal(state.Version),
        _ => Compare.NextNumber(Name, state.Range).Equal(state.Version),
    };

    /// <summary>The condition that an entry or a group has this state or a later one. If the state is absent, it must still be absent.</summary>
    public Comparison IsNotOlderThan(StmState state)
    {
        if (state.Version == 0)
            return Is(state);
        var revision = Kind == OperationKind.GetGroup ? Compare.Group(Name) : Compare.ModifyRevision(Name);
        return revision.Greater(state.ModifyRevision - 1);
    }

    /// <summary>The state in the reply of <see cref="Read"/>, or of a write of an entry.</summary>
    public StmState StateIn(OperationReply reply) => Kind switch
    {
        OperationKind.Get => StmState.Of(reply.Entry),
        OperationKind.GetGroup => new StmState(reply.GroupVersion, reply.GroupVersion),
        _ => new StmState(reply.NextNumber, 0) { Range = reply.Range ?? Range ?? SequenceOptions.Unbounded, NamedRange = Range },
    };

    /// <summary>Two ranges of one sequence do not make two sequences.</summary>
    public bool Equals(StmKey other) => Kind == other.Kind && string.Equals(Name, other.Name, StringComparison.Ordinal);

    public override int GetHashCode() => HashCode.Combine(Kind, Name);
}

/// <summary>What a transaction knows of a <see cref="StmKey"/>.</summary>
/// <param name="Version">The version, 0 if it does not exist. For a sequence, the next number.</param>
/// <param name="ModifyRevision">The revision of its last change. 0 if it does not exist, and for a sequence.</param>
internal sealed record StmState(long Version, long ModifyRevision)
{
    private static readonly StmState Absent = new(0, 0);

    /// <summary>The entry, if it is one and exists.</summary>
    public StoredEntry? Entry { get; private init; }

    /// <summary>The range of a sequence.</summary>
    public SequenceOptions? Range { get; init; }

    /// <summary>The range that the body named when it read the sequence. Without a range in the store, another body may name another one.</summary>
    public SequenceOptions? NamedRange { get; init; }

    public static StmState Of(StoredEntry? entry) => entry is null ? Absent : new(entry.Version, entry.ModifyRevision) { Entry = entry };
}
