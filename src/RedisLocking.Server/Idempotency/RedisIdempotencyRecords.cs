using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.Scripting;
using RedisLocking.Server.Stores;
using StackExchange.Redis;

namespace RedisLocking.Server.Idempotency;

/// <summary>
/// Stores the idempotency records on the Redis server of the locks, so that any service instance can process a retry. It also stores marks, which are
/// compact flags that indicate that a request has finished or was withdrawn.
/// </summary>
internal sealed class RedisIdempotencyRecords(StoreConnection connection, Cleanups cleanups) : IIdempotencyRecords
{
    private const int MarkSlotCount = 16;
    private const int MarkSizeInBytes = 8;

    private static readonly ServerScript WriteScript = Load("Idempotency/write.lua");
    private static readonly ServerScript ReadScript = Load("Idempotency/read.lua");
    private static readonly ServerScript WithdrawScript = Load("Idempotency/withdraw.lua");
    private static readonly ServerScript ShortenScript = Load("Idempotency/shorten.lua");
    private static readonly ServerScript MarkScript = Load("Idempotency/mark.lua");
    private static readonly ServerScript MarkedScript = Load("Idempotency/marked.lua");

    // Marks (see IIdempotencyRecords) are stored in sorted sets, which Redis encodes compactly only while they're small. Each key maps to one set at
    // each level, and its mark is added to the first of those sets that isn't full, or else to the last one. These are the numbers of sets per level in
    // each of the 16 hash slots. Together, the sets can store about 60 million marks in the compact encoding.
    private static readonly int[] SetsPerLevel = [1, 32, 1024, 32768];

    // A withdrawal key makes Redis ignore delayed writes of a request whose record was removed. Its TTL exceeds the time for which a packet of an
    // abandoned call can remain in the network.
    private static readonly TimeSpan WithdrawalTtl = TimeSpan.FromMinutes(10);

    public async Task<byte[]?> BeginAsync(RecordEntry entry, TimeSpan ttl, CancellationToken cancellationToken)
    {
        var isRecorded = false;
        try
        {
            var existing = (byte[]?)await WriteAsync(entry, entry.StartValue, ttl, cancellationToken);
            isRecorded = existing is null;
            return existing;
        }
        finally
        {
            // If a write without a reply reaches Redis later, a retry of the request would appear to be in progress, so remove the record.
            // The response doesn't depend on the removal, so it isn't awaited.
            if (!isRecorded && entry.MayArriveLate)
                _ = cleanups.RunForRecordAsync("The removal of the record of a failed request", ttl, () => RemoveAsync(entry));
        }
    }

    public async Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken) =>
        (byte[]?)await RunAsync(ReadScript, [GetRecordKey(key)], [], cancellationToken);

    public Task FinishAsync(RecordEntry entry, byte[] outcome, TimeSpan ttl)
    {
        entry.Outcome = outcome;
        return WriteAsync(entry, outcome, ttl, CancellationToken.None);
    }

    public Task RemoveAsync(RecordEntry entry) => WithdrawAsync(entry, entry.Outcome ?? entry.StartValue);

    public Task RemoveIfUnfinishedAsync(RecordEntry entry) => WithdrawAsync(entry, entry.StartValue);

    public Task ShortenAsync(StoredOutcome outcome, TimeSpan ttl, CancellationToken cancellationToken) =>
        RunAsync(ShortenScript, [GetRecordKey(outcome.Key)], [outcome.Prefix, ToMilliseconds(ttl)], cancellationToken);

    public Task MarkAsync(string key, TimeSpan ttl, CancellationToken cancellationToken)
    {
        var (sets, mark) = GetMark(key);
        return RunAsync(MarkScript, sets, [mark, ToMilliseconds(ttl), ToMilliseconds(RecordTimes.Retention)], cancellationToken);
    }

    public async Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken)
    {
        var (sets, mark) = GetMark(key);
        return (bool)await RunAsync(MarkedScript, sets, [mark], cancellationToken);
    }

    /// <summary>
    /// Returns the sorted sets that can contain the mark of a key, and the mark's value. The value is a 64-bit hash that's compared with a few hundred
    /// others, so about one in 10^16 requests has a collision.
    /// </summary>
    /// <remarks>The hash of the key selects a hash slot, and one set at each level. For example, set 0x1f of level 2 is <c>marks1:{a}:2:1f</c>.</remarks>
    private (RedisKey[] Sets, byte[] Mark) GetMark(string key)
    {
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(key));
        var slot = digest[0] % MarkSlotCount;
        var setSelector = BinaryPrimitives.ReadUInt16BigEndian(digest.AsSpan(1));
        var prefix = $"{connection.KeyPrefix}:service:marks1:{{{slot:x}}}";
        RedisKey[] sets = [.. SetsPerLevel.Select((setCount, level) => (RedisKey)$"{prefix}:{level:x}:{setSelector % setCount:x}")];
        return (sets, digest[^MarkSizeInBytes..]);
    }

    /// <summary>
    /// Removes the record if it contains the start value or <paramref name="otherValueToRemove"/>. If a previous call might still arrive, also creates a
    /// withdrawal key, which makes Redis ignore that write.
    /// </summary>
    private Task<RedisResult> WithdrawAsync(RecordEntry entry, byte[] otherValueToRemove)
    {
        var withdrawalTtl = entry.MayArriveLate ? ToMilliseconds(WithdrawalTtl) : 0;
        return RunAsync(WithdrawScript, entry, [entry.StartValue, otherValueToRemove, withdrawalTtl], CancellationToken.None);
    }

    private Task<RedisResult> WriteAsync(RecordEntry entry, byte[] value, TimeSpan ttl, CancellationToken cancellationToken) =>
        RunAsync(WriteScript, entry, [entry.StartValue, value, ToMilliseconds(ttl)], cancellationToken);

    /// <summary>Runs a script on the record and the withdrawal key of a request, and updates <see cref="RecordEntry.MayArriveLate"/>.</summary>
    private async Task<RedisResult> RunAsync(ServerScript script, RecordEntry entry, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        // The record's key has no hash tag. Using it as the tag of the withdrawal key puts both in the same hash slot.
        var recordKey = GetRecordKey(entry.Key);
        var withdrawalKey = $"{connection.KeyPrefix}:service:withdrawn:{{{recordKey}}}:{entry.Id:N}";
        var call = connection.Scripts.CreateCall(script, recordKey, withdrawalKey);
        try
        {
            return await call.RunAsync(arguments, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        finally
        {
            entry.MayArriveLate |= call.MayHaveRun;
        }
    }

    private async Task<RedisResult> RunAsync(ServerScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken) =>
        await connection.Scripts.CreateCall(script, keys).RunAsync(arguments, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private string GetRecordKey(string key) => $"{connection.KeyPrefix}:service:idempotency:{key}";

    private static long ToMilliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    private static ServerScript Load(string file) => ServerScript.LoadFrom(typeof(RedisIdempotencyRecords).Assembly, file);
}
