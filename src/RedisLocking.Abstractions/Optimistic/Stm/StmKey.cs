namespace RedisLocking.Optimistic;

/// <summary>
/// Identifies an item that a software transactional memory (STM) transaction reads or writes: an entry, the version of a group, or the next number
/// of a sequence.
/// </summary>
/// <param name="Kind">The type of the item, expressed as the kind of operation that reads it.</param>
/// <param name="Name">The key of the entry, or the name of the group or sequence.</param>
/// <param name="Range">The range of a sequence, if the transaction specified one.</param>
internal readonly record struct StmKey(OperationKind Kind, string Name, SequenceOptions? Range = null)
{
    public static StmKey Entry(string key) => new(OperationKind.Get, EntryKey.Validate(key));

    public static StmKey Group(string name) => new(OperationKind.GetGroup, name);

    public static StmKey Sequence(string name, SequenceOptions? range = null) => new(OperationKind.Next, name, range);

    /// <summary>Gets the operation that reads the item.</summary>
    public Operation ReadOperation => Kind switch
    {
        OperationKind.Get => Operation.Get(Name),
        OperationKind.GetGroup => Operation.GetGroup(Name),
        _ => Operation.Next(Name, count: 0, Range),
    };

    private SequenceOptions RangeOrUnbounded => Range ?? SequenceOptions.Unbounded;

    /// <summary>
    /// Returns a comparison that checks whether the item still has the version in the state. For a sequence, it checks the next number, and
    /// the store throws <see cref="SequenceRangeException"/> if the range has changed.
    /// </summary>
    public Comparison CreateUnchangedComparison(StmState state) => Kind switch
    {
        OperationKind.Get => Compare.Version(Name).Equal(state.Version),
        OperationKind.GetGroup => Compare.Group(Name).Equal(state.Version),
        _ => Compare.NextNumber(Name, state.Range).Equal(state.Version),
    };

    /// <summary>
    /// Returns a comparison that checks whether an entry or group has the specified state or a later one. If the item was absent, it must
    /// still be absent.
    /// </summary>
    public Comparison CreateNotOlderComparison(StmState state)
    {
        if (state.Version == 0)
            return CreateUnchangedComparison(state);
        var revision = Kind == OperationKind.GetGroup ? Compare.Group(Name) : Compare.ModifyRevision(Name);
        return revision.Greater(state.ModifyRevision - 1);
    }

    /// <summary>Returns the state in the reply of <see cref="ReadOperation"/>, or of a write of an entry.</summary>
    public StmState GetState(OperationReply reply) => Kind switch
    {
        OperationKind.Get => StmState.From(reply.Entry),
        OperationKind.GetGroup => new StmState(reply.GroupVersion, reply.GroupVersion),
        _ => new StmState(reply.NextNumber, ModifyRevision: 0) { Range = reply.Range ?? RangeOrUnbounded, RequestedRange = Range },
    };

    /// <summary>Compares the kind and the name. The range is ignored, because it doesn't identify a sequence.</summary>
    public bool Equals(StmKey other) => Kind == other.Kind && string.Equals(Name, other.Name, StringComparison.Ordinal);

    public override int GetHashCode() => HashCode.Combine(Kind, Name);
}

/// <summary>Represents the state of a <see cref="StmKey"/> that a transaction has read.</summary>
/// <param name="Version">The version, or 0 if the item doesn't exist. For a sequence, this is the next number.</param>
/// <param name="ModifyRevision">The revision of the last change, or 0 if the item doesn't exist or is a sequence.</param>
internal sealed record StmState(long Version, long ModifyRevision)
{
    private static readonly StmState Absent = new(Version: 0, ModifyRevision: 0);

    /// <summary>Gets the entry, or null if the item isn't an entry or doesn't exist.</summary>
    public StoredEntry? Entry { get; private init; }

    /// <summary>Gets the range of a sequence.</summary>
    public SequenceOptions? Range { get; init; }

    /// <summary>
    /// Gets the range that the transaction specified when it read the sequence. If the store has no range for the sequence, another transaction
    /// can specify a different range, and must then not use this state.
    /// </summary>
    public SequenceOptions? RequestedRange { get; init; }

    public static StmState From(StoredEntry? entry) => entry is null ? Absent : new(entry.Version, entry.ModifyRevision) { Entry = entry };
}
