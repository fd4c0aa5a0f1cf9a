using RedisLocking;

namespace DocumentEditor.Editing;

/// <summary>Describes the current editor. The edit time is a duration in seconds, because the client's clock can differ from the server's.</summary>
public sealed record EditorInfo(string? Name, int Seconds);

/// <summary>Finds a document's editor by inspecting its lock, so there's no separate record that could become stale.</summary>
public sealed class EditorView(ILockAdministration administration, TimeProvider time)
{
    public async Task<EditorInfo?> FindAsync(int id, CancellationToken ct)
    {
        if (await administration.FindAsync(DocumentLock.Name(id), ct) is not { Holders: [var holder, ..] })
            return null;

        var since = time.GetUtcNow() - holder.Since.GetValueOrDefault(time.GetUtcNow());
        return new EditorInfo(holder.Owner, (int)Math.Max(0, since.TotalSeconds));
    }
}
