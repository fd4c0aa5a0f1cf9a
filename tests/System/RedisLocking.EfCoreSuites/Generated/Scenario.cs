namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Specifies what happens after a context has loaded a graph, and before it acquires the lock.</summary>
internal enum Scenario
{
    Nothing,

    /// <summary>The context makes a change, and doesn't save it.</summary>
    UnsavedChange,

    /// <summary>The context makes a change, and saves it.</summary>
    SavedChange,

    /// <summary>The context removes an entity from a collection. Under the lock, it adds that entity to another one.</summary>
    UnfinishedMove,

    /// <summary>Another context makes a change, and saves it.</summary>
    OtherWriter,

    /// <summary><see cref="SavedChange"/>, followed by <see cref="OtherWriter"/>.</summary>
    SavedChangeAndOtherWriter,

    /// <summary>The context sets one column of the root without saving it, as for a last-seen time, followed by <see cref="OtherWriter"/>.</summary>
    UnsavedColumnAndOtherWriter,
}
