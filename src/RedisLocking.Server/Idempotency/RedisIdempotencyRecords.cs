using RedisLocking.Scripting;
using RedisLocking.Server.Stores;
using StackExchange.Redis;

namespace RedisLocking.Server.Idempotency;

/// <summary>Keeps the records in the Redis of the locks, so that a repeated request may go to any replica.</summary>
internal sealed class RedisIdempotencyRecords(StoreConnection connection) : IIdempotencyRecords
{
    private static readonly RedisScript Write = Load("Idempotency/write.lua");
    private static readonly RedisScript Read = Load("Idempotency/read.lua");
    private static readonly RedisScript Withdraw = Load("Idempotency/withdraw.lua");

    // Longer than a packet of an abandoned call can stay in the network.
    private static readonly TimeSpan MarkTtl = TimeSpan.FromMinutes(10);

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
            // A late copy would tell a repeated request that this one is in progress. The answer does not depend on the withdrawal.
            if (!hasBegun && note.MayArriveLate)
                _ = TryForgetAsync(note);
        }
    }

    public async Task<byte[]?> FindAsync(string key, CancellationToken cancellationToken) =>
        (byte[]?)await connection.Scripts.CreateCall(Read, PlaceOf(key)).RunAsync([], cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    public Task FinishAsync(RequestNote note, byte[] outcome, TimeSpan lasts)
    {
        note.Outcome = outcome;
        return RunAsync(Write, note, [note.Begun, outcome, Milliseconds(lasts)], CancellationToken.None);
    }

    public Task ForgetAsync(RequestNote note) =>
        RunAsync(Withdraw, note, [note.Begun, note.Outcome ?? note.Begun, note.MayArriveLate ? Milliseconds(MarkTtl) : 0], CancellationToken.None);

    private async Task TryForgetAsync(RequestNote note)
    {
        try
        {
            await ForgetAsync(note);
        }
        catch (StoreFailure)
        {
            // The record expires by itself.
        }
    }

    private async Task<RedisResult> RunAsync(RedisScript script, RequestNote note, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        // The key of the record has no hash tag. As the tag of the mark, it gives both the same hash slot.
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

    private string PlaceOf(string key) => $"{connection.KeyPrefix}:service:idempotency:{key}";

    private static long Milliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    private static RedisScript Load(string file) => RedisScript.LoadFrom(typeof(RedisIdempotencyRecords).Assembly, file);
}
