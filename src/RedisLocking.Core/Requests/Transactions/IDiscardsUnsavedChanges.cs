namespace RedisLocking.Core.Requests.Transactions;

/// <summary>Represents an <see cref="IFencedTransaction"/> whose commit fails if the handler has left changes unsaved.</summary>
internal interface IDiscardsUnsavedChanges
{
    /// <summary>Discards those changes, unless the handler has already written, because its work would then be committed only in part.</summary>
    void DiscardChangesIfNothingIsSaved();
}
