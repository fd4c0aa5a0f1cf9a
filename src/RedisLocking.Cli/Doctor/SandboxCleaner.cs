using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Deletes the keys of a sandbox, which is the pair of temporary key prefixes that one run of <c>redislock doctor</c> uses. It deletes the known keys first,
/// and then any others that a scan finds under those prefixes.
/// </summary>
internal sealed class SandboxCleaner(DoctorClient client, Sandbox sandbox)
{
    private const int PageSize = 1000;

    private readonly SortedSet<string> _remaining = new(StringComparer.Ordinal);

    /// <summary>Gets the keys that are known to remain because the server rejected their deletion.</summary>
    public IReadOnlyList<string> RemainingKeys => [.. _remaining];

    private string ManualCleanupAdvice =>
        $"Delete the keys that start with {sandbox.LockArea.Prefix}: or {sandbox.StoreArea.Prefix}: as a user with that permission. "
        + "Your locks do not depend on them.";

    public async Task<Verdict> RunAsync()
    {
        await sandbox.DisposeAsync();
        try
        {
            await DeleteAsync(sandbox.KnownKeys, areKnownToExist: false);
            var incompleteReason = await ScanAndDeleteAsync();
            if (_remaining.Count > 0)
            {
                var keyCount = Sentence.FormatCount(_remaining.Count, "key", "keys");
                return Verdict.Warning($"The server did not allow deleting {keyCount} of this run, such as {_remaining.Min}.", ManualCleanupAdvice);
            }

            if (incompleteReason is null)
                return Verdict.Ok("No key of this run is left.");
            return Verdict.Unknown(
                $"The known keys of this run are deleted, but {incompleteReason}. "
                + "Some records of the versioned store might remain, and expire within 10 minutes.",
                $"To verify this, search for {sandbox.LockArea.Pattern} and {sandbox.StoreArea.Pattern} with redis-cli --scan --pattern.");
        }
        catch (StoreFailure failure)
        {
            return Verdict.Warning(Sentence.From($"keys of this run might remain: {failure.Message}"), ManualCleanupAdvice);
        }
    }

    /// <summary>Deletes the keys that a scan finds. Returns the reason why the scan is incomplete, or null if it's complete.</summary>
    private async Task<string?> ScanAndDeleteAsync()
    {
        var startedAt = sandbox.Clock.GetTimestamp();
        try
        {
            foreach (var area in (KeyArea[])[sandbox.StoreArea, sandbox.LockArea])
            {
                await foreach (var page in client.ScanAsync(area.Pattern, PageSize))
                {
                    await DeleteAsync(page, areKnownToExist: true);
                    if (sandbox.Clock.GetElapsedTime(startedAt) > sandbox.CheckTimeout)
                        return "the server has too many keys to scan for others";
                }
            }

            return null;
        }
        catch (StoreFailure rejection) when (rejection.IsPermanent)
        {
            return "the server does not allow scanning for others";
        }
    }

    // Send one command for each key, because the keys are in different hash slots.
    private async Task DeleteAsync(IEnumerable<string> keys, bool areKnownToExist)
    {
        var remaining = await Task.WhenAll(keys.Select(async key =>
        {
            var remains = await RemainsAfterDeleteAsync(key, areKnownToExist);
            return remains ? key : null;
        }));
        _remaining.UnionWith(remaining.OfType<string>());
    }

    /// <summary>Tries to delete a key, and returns true if the key is known to remain.</summary>
    private async Task<bool> RemainsAfterDeleteAsync(RedisKey key, bool isKnownToExist)
    {
        var deleteReply = await client.TryExecuteAsync("DEL", key);
        if (deleteReply is not null)
            return false;

        // A key that a scan found exists. Any other key might never have been written, for example if the user can't access its prefix.
        if (isKnownToExist)
            return true;

        var existsReply = await client.TryExecuteAsync("EXISTS", key);
        return existsReply is not null && (bool)existsReply;
    }
}
