namespace RedisLocking.EfCoreSuites.Generated;

internal enum Phase
{
    BeforeLock,
    Query,
    Change,
    Save,
}

/// <summary>Represents what one run of a generated case has done and observed.</summary>
internal sealed class Outcome
{
    /// <summary>Gets or sets the last phase that the run has reached.</summary>
    public Phase Phase { get; set; }

    public Exception? Failure { get; set; }

    /// <summary>Gets the descriptions of the changes.</summary>
    public List<string> Steps { get; } = [];

    /// <summary>Gets or sets whether the other writer has assigned a one-to-one relationship.</summary>
    public bool HasWriterChangedOneToOne { get; set; }

    /// <summary>Gets or sets whether a save before the lock has left a row without an owned object that the model requires.</summary>
    public bool HasSavedInvalidRow { get; set; }

    /// <summary>Gets or sets the parts of the root that a reload can't merge with its unsaved column, as they were loaded before the lock.</summary>
    public List<string> UnmergeableParts { get; set; } = [];

    /// <summary>Gets the entities that the program has received under the lock.</summary>
    public HashSet<object> Entities { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>Gets or sets whether the context doesn't track one of those entities.</summary>
    public bool HasUntrackedEntity { get; set; }

    /// <summary>Gets or sets the values of those entities.</summary>
    public List<string> Objects { get; set; } = [];

    /// <summary>Gets or sets all tracked entities before the save. It's empty after another writer, when only the received objects are current.</summary>
    public List<string> Tracker { get; set; } = [];

    /// <summary>Gets or sets the rows of all tables after the run.</summary>
    public List<string> Tables { get; set; } = [];
}
