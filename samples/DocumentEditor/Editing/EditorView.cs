using RedisLocking;

namespace DocumentEditor.Editing;

/// <summary>Describes the current editor. The times are durations in seconds, because the client's clock can differ from the server's.</summary>
/// <param name="Name">The user.</param>
/// <param name="Seconds">The time since the edit started.</param>
/// <param name="ExpiresInSeconds">The time until the edit expires unless its page sends a heartbeat.</param>
public sealed record EditorInfo(string? Name, int Seconds, int ExpiresInSeconds);

/// <summary>Finds a document's editor by inspecting its lock, so there's no separate record that could become stale.</summary>
public sealed class EditorView(ILockAdministration administration, TimeProvider time)
{
    public async Task<EditorInfo?> FindAsync(int id, CancellationToken ct)
    {
        var info = await administration.FindAsync(DocumentLock.Name(id), ct);
        if (info is not { Holders: [var holder, ..] })
            return null;

        var now = time.GetUtcNow();
        var editTime = now - (holder.Since ?? now);
        var expiresIn = holder.ExpiresIn ?? TimeSpan.Zero;
        return new EditorInfo(holder.Owner, (int)Math.Max(0, editTime.TotalSeconds), (int)Math.Ceiling(expiresIn.TotalSeconds));
    }
}
