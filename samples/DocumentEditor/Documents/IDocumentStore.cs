using RedisLocking;

namespace DocumentEditor.Documents;

/// <summary>
/// Stores documents. The store records the highest fencing token of each document's lock and rejects lower ones, because the lock alone can't
/// stop a save that was in flight when another user took over the document.
/// </summary>
public interface IDocumentStore
{
    Task<IReadOnlyList<Document>> ListAsync();

    Task<Document?> FindAsync(int id);

    /// <summary>Reads the document for its new editor. The text includes all previous saves, and later saves by previous editors are rejected.</summary>
    /// <exception cref="LockLostException">The lease is no longer valid.</exception>
    Task<Document?> OpenAsync(int id, ILockLease lease);

    /// <summary>Stores the text.</summary>
    /// <exception cref="LockLostException">The lease is no longer valid, or a newer editor has opened the document. Nothing was stored.</exception>
    Task SaveAsync(int id, string text, string savedBy, ILockLease lease);

    /// <summary>Rejects further saves by the editors whose lock was force-released.</summary>
    Task EvictAsync(ForcedRelease forced);
}
