using RedisLocking.Core.Locks.Deadlocks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Deadlocks;

/// <summary>Stores the long-wait reports of all providers in a single Redis key.</summary>
internal sealed class ReportStore(ScriptRunner runner, TimeSpan operationDeadline)
{
    private static readonly ServerScript Script = ServerScript.Load("Deadlocks/report.lua");

    /// <summary>Reads the waits of all providers.</summary>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    public Task<Reply> ReadAsync() => WriteAndReadAsync(provider: "", [], TimeSpan.Zero);

    /// <summary>Replaces the report of a provider, and reads the waits of all other providers.</summary>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    public async Task<Reply> WriteAndReadAsync(string provider, IReadOnlyList<WaitRecord> waits, TimeSpan ttl)
    {
        var report = waits.Count == 0 ? "" : WaitReport.Write(waits);
        var sent = runner.Clock.Now;
        RedisValue[] arguments = [provider, report, LeaseClock.ToMilliseconds(ttl)];
        var result = await runner.RunIdempotentAsync(Script, _ => [runner.Keys.WaitsKey], arguments, sent + operationDeadline).ConfigureAwait(false);

        // The reply contains the Redis time in seconds and microseconds, followed by the reports of the other providers.
        var reply = (RedisValue[])result!;
        var serverTime = TimeSpan.FromSeconds((long)reply[0], microseconds: (long)reply[1]);
        var clock = new ClockReading(serverTime, sent, runner.Clock.Now);
        var otherReports = reply[2..];

        var bytesPerCall = report.Length + otherReports.Sum(member => member.Length());
        var providerCount = otherReports.Length + 1;
        WaitRecord[] otherWaits = [.. otherReports.SelectMany(member => WaitReport.Read(member!))];
        return new Reply(clock, otherWaits, Traffic: bytesPerCall * providerCount);
    }

    /// <summary>Represents the reply of <c>report.lua</c>.</summary>
    /// <param name="Clock">A reading of the Redis clock.</param>
    /// <param name="Waits">The waits of the other providers.</param>
    /// <param name="Traffic">The number of bytes that Redis transfers if every provider that has a report makes this call once.</param>
    public sealed record Reply(ClockReading Clock, IReadOnlyList<WaitRecord> Waits, long Traffic);
}
