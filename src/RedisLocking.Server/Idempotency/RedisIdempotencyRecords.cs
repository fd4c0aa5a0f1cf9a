using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using RedisLocking.Scripting;
using RedisLocking.Server.Stores;
using StackExchange.Redis;

namespace RedisLocking.Server.Idempotency;

/// <summary>Stores the idempotency records on the Redis server of the locks, so that any service instance can process a retry.</summary>
internal sealed class RedisIdempotencyRecords(StoreConnection connection, Cleanups cleanups) : IIdempotencyRecords
{
    private static readonly RedisScript Write = Load("Idempotency/write.lua");
    private static readonly RedisScript Read = Load("Idempotency/read.lua");
    private static readonly RedisScript Withdraw = Load("Idempotency/withdraw.lua");
    private static readonly RedisScript Shorten = Load("Idempotency/shorten.lua");
    private static readonly RedisScript Mark = Load("Idempotency/mark.lua");
    private static readonly RedisScript Marked = Load("Idempotency/marked.lua");

    // The number of sets at each level in each of the 16 hash slots. Together, they store about 60 million marks in Redis's compact encoding.
    private static readonly int[] SetsOfLevels = [1, 32, 1024, 32768];

    // This is longer than a packet of an abandoned call can remain in the network.
    private static readonly TimeSpan WithdrawalTtl = TimeSpan.FromMinutes(10);

    public async Task<byte[]?> BeginAsync(RequestNote note, TimeSpan lasts, CancellationToken cancellationToken)
    {
        var hasBegun = false;
        try
        {
            var other = (byte[]?)await RunAsync(Write, note, [note.Begun, note.Begun, Milliseconds(lasts)], cancellationToken);
            hasBegun = other is null;
            return other;
        }
        finally
        {
            // If the write arrived late, a retry would see this request as in progress. The response doesn't depend on the removal, so it isn't awaited.
            if (!hasBegun && note.MayArriveLate)
                _ = cleanups.RunForRecordAsync("The removal of the record of a failed request", lasts, () => ForgetAsync(note));
        }
    }

    public async Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken) =>
        (byte[]?)await RunAsync(Read, [PlaceOf(key)], [], cancellationToken);

    public Task FinishAsync(RequestNote note, byte[] outcome, TimeSpan lasts)
    {
        note.Outcome = outcome;
        return RunAsync(Write, note, [note.Begun, outcome, Milliseconds(lasts)], CancellationToken.None);
    }

    public Task ForgetAsync(RequestNote note) => WithdrawAsync(note, note.Outcome ?? note.Begun);

    public Task CloseAsync(RequestNote note) => WithdrawAsync(note, note.Begun);

    public Task ShortenAsync(StoredOutcome outcome, TimeSpan lasts, CancellationToken cancellationToken) =>
        RunAsync(Shorten, [PlaceOf(outcome.Key)], [outcome.Beginning, Milliseconds(lasts)], cancellationToken);

    public Task MarkAsync(string key, TimeSpan lasts, CancellationToken cancellationToken)
    {
        var (sets, mark) = MarkOf(key);
        return RunAsync(Mark, sets, [mark, Milliseconds(lasts), Milliseconds(RecordTimes.Remembered)], cancellationToken);
    }

    public async Task<bool> IsMarkedAsync(string key, CancellationToken cancellationToken)
    {
        var (sets, mark) = MarkOf(key);
        return (bool)await RunAsync(Marked, sets, [mark], cancellationToken);
    }

    /// <summary>
    /// Returns the sets and the mark of a key. A mark has 64 bits and is compared with a few hundred others, so about one in 10^16 requests collides.
    /// </summary>
    private (RedisKey[] Sets, byte[] Mark) MarkOf(string key)
    {
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(key));
        var slot = digest[0] % 16;
        var number = BinaryPrimitives.ReadUInt16BigEndian(digest.AsSpan(1));
        var prefix = $"{connection.KeyPrefix}:service:marks1:{{{slot:x}}}";
        return ([.. SetsOfLevels.Select((sets, level) => (RedisKey)$"{prefix}:{level:x}:{number % sets:x}")], digest[^8..]);
    }

    private Task<RedisResult> WithdrawAsync(RequestNote note, byte[] alsoRemoved) =>
        RunAsync(Withdraw, note, [note.Begun, alsoRemoved, note.MayArriveLate ? Milliseconds(WithdrawalTtl) : 0], CancellationToken.None);

    private async Task<RedisResult> RunAsync(RedisScript script, RequestNote note, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        // The record's key has no hash tag. Using it as the tag of the withdrawal key puts both in the same hash slot.
        var place = PlaceOf(note.Key);
        var call = connection.Scripts.CreateCall(script, place, $"{connection.KeyPrefix}:service:withdrawn:{{{place}}}:{note.Id:N}");
        try
        {
            return await call.RunAsync(arguments, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
        finally
        {
            note.MayArriveLate |= call.MayHaveRun;
        }
    }

    private async Task<RedisResult> RunAsync(RedisScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken) =>
        await connection.Scripts.CreateCall(script, keys).RunAsync(arguments, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private string PlaceOf(string key) => $"{connection.KeyPrefix}:service:idempotency:{key}";

    private static long Milliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    private static RedisScript Load(string file) => RedisScript.LoadFrom(typeof(RedisIdempotencyRecords).Assembly, file);
}
