using RedisLocking;

namespace DocumentEditor.Editing;

/// <summary>Provides helpers for the lock that protects a document.</summary>
public static class DocumentLock
{
    public static LockName Name(int id) => LockName.Format($"document:{id}");

    /// <summary>Returns the lease for a handle, or null if the handle doesn't belong to this document and user.</summary>
    public static IDetachedLease? FindEdit(this ILockProvider locks, LeaseHandle? handle, int id, string? user)
    {
        ArgumentNullException.ThrowIfNull(locks);
        if (handle is null)
            return null;

        try
        {
            var edit = locks.Attach(handle);
            return edit.Name == Name(id) && edit.Owner == user ? edit : null;
        }
        catch (ArgumentException)
        {
            return null; // The handle is malformed.
        }
    }
}
