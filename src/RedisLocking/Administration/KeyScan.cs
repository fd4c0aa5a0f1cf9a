using System.Globalization;
using System.Security.Cryptography;
using RedisLocking.Connections;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Administration;

/// <summary>
/// Scans the keys of all primaries. Each step is one bounded SCAN command, so that Redis can serve other clients in between. A key that exists for
/// the entire scan is returned at least once, even if its slot is migrated or its server is replaced (see <see cref="ScanCursor"/>).
/// </summary>
internal sealed class KeyScan(ScriptRunner runner, TimeSpan operationDeadline)
{
    /// <summary>The maximum COUNT argument of one SCAN command. Redis needs a few tenths of a millisecond for this many keys.</summary>
    private const int MaxKeysPerStep = 1000;

    /// <summary>
    /// The maximum number of steps per page. When it's reached, the page contains the keys that were found so far. Without this limit, a request for
    /// one page would scan the entire database if few keys match the pattern.
    /// </summary>
    private const int MaxStepsPerPage = 20;

    private const int MinKeysPerStep = 64;
    private const int MaxRestarts = 10;
    private const int SourceIdDigits = 12;

    private readonly Lock _gate = new();

    // If a server doesn't report its run ID, IdentifyByConnection uses the number of connection changes instead. A cursor can be passed to another
    // instance, whose count is unrelated, so each count is tagged with this random ID.
    private readonly string _sourceId = RandomNumberGenerator.GetHexString(SourceIdDigits, lowercase: true);
    private Task _nextConnectionChange = Task.CompletedTask;
    private long _connectionChangeCount;

    /// <summary>Returns the next page of matching keys. The page can contain fewer or more keys than <paramref name="size"/>.</summary>
    /// <exception cref="StoreFailure">Redis didn't respond, a slot migration took too long, or the servers changed too often.</exception>
    public Task<ScanPage> GetPageAsync(string pattern, ScanCursor from, int size)
    {
        var deadline = runner.Clock.Now + operationDeadline;
        return LostReplyRetry.RunAsync(SendAsync, runner.Clock, deadline);

        Task<ScanPage> SendAsync() => runner.RunAsync(from, (client, cursor) => ReadPageAsync(client, pattern, cursor, size, deadline), deadline);
    }

    private async Task<ScanPage> ReadPageAsync(IConnectionMultiplexer client, string pattern, ScanCursor cursor, int size, TimeSpan deadline)
    {
        var keys = new HashSet<string>(StringComparer.Ordinal);
        var stepCount = 0;
        var hasAllSlots = false;
        while (!IsPageFull() && !cursor.Pending.IsEmpty)
        {
            var slot = cursor.NextSlot;
            var server = await ScannedServer.ForSlotAsync(runner, client, slot, deadline).ConfigureAwait(false);
            var stateBefore = await server.ReadStateAsync(IdentifyByConnection).ConfigureAwait(false);
            cursor = BeginStepsOrThrow(cursor, stateBefore, slot);

            var position = cursor.Position;
            do
            {
                stepCount++;
                var count = GetKeysPerStep(missingKeyCount: size - keys.Count, stepCount);
                position = await server.ScanAsync(position, pattern, count, keys).ConfigureAwait(false);
            }
            while (position != ScanCursor.Start && !IsPageFull());

            // Read the state again, because the results are complete only for the slots that the same server process owned during all steps.
            var stateAfter = await server.ReadStateAsync(IdentifyByConnection).ConfigureAwait(false);
            cursor = cursor.EndSteps(position, stateAfter);
            hasAllSlots = SlotSet.All.Except(stateAfter.Slots).IsEmpty;
        }

        var nextCursor = cursor.Pending.IsEmpty ? null : cursor;
        return new ScanPage(keys, nextCursor, MayHideShards: hasAllSlots && runner.IsCluster());

        bool IsPageFull() => stepCount >= MaxStepsPerPage || keys.Count >= size;
    }

    private static ScanCursor BeginStepsOrThrow(ScanCursor cursor, ServerState state, int slot)
    {
        // The runner retries a NoPrimaryException until the deadline, which gives the migration time to complete.
        var serverCursor = cursor.BeginSteps(state) ?? throw new NoPrimaryException(
            string.Create(CultureInfo.InvariantCulture, $"no node has all keys of hash slot {slot}, because it is being moved"));
        if (serverCursor.Restarts > MaxRestarts)
            throw new StoreFailure("the servers changed repeatedly while their keys were scanned", mayHaveRun: false, innerException: null);
        return serverCursor;
    }

    // The count is multiplied by the number of the step, up to the maximum, because needing another step indicates that few keys match.
    private static int GetKeysPerStep(int missingKeyCount, int stepCount)
    {
        var baseCount = Math.Max(missingKeyCount, MinKeysPerStep);
        return Math.Min(baseCount * stepCount, MaxKeysPerStep);
    }

    /// <summary>
    /// Identifies the server process by counting connection changes. A client can reach a different process only over a new
    /// connection, unless a proxy hides the change.
    /// </summary>
    private ServerRun IdentifyByConnection()
    {
        lock (_gate)
        {
            if (_nextConnectionChange.IsCompleted)
            {
                _nextConnectionChange = runner.Connection.NextChangeAsync();
                _connectionChangeCount++;
            }

            return new ServerRun(_sourceId, _connectionChangeCount.ToString(CultureInfo.InvariantCulture));
        }
    }
}

/// <summary>Represents one page of a key scan.</summary>
/// <param name="Keys">The keys that were found.</param>
/// <param name="Next">The cursor for the next page, or null if the scan is complete.</param>
/// <param name="MayHideShards">
/// A value indicating whether a single endpoint has all hash slots, in which case the scan can't detect the failover of a shard behind it.
/// </param>
internal sealed record ScanPage(IReadOnlySet<string> Keys, ScanCursor? Next, bool MayHideShards);
