using System.Globalization;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Writes one line per event, so that killing the process loses at most the last line. A line contains the event name, a timestamp, the details, and
/// a final period that marks the line as complete. Timestamps come from the monotonic clock that all processes on a machine share.
/// </summary>
internal sealed class EventLog(TextWriter output)
{
    private readonly Lock _gate = new();
    private int _asks;

    public static long Now => TimeProvider.System.GetTimestamp();

    public int Asked(long at, Part part, TimeSpan wait)
    {
        var ask = Interlocked.Increment(ref _asks);
        Write("asked", at, $"{ask} {part.Name} {part.Kind} {wait.TotalMilliseconds} {part.Options.MinHold?.TotalMilliseconds ?? 0}");
        return ask;
    }

    public void Granted(long at, int ask, ILockLease lease) => Write("granted", at, $"{ask} {lease.LeaseId} {lease.FencingToken}");

    /// <summary>Logs any other event for an acquire attempt or its lease.</summary>
    public void Say(string word, long at, int ask) => Write(word, at, $"{ask}");

    public void Released(long at, int ask, string outcome) => Write("released", at, $"{ask} {outcome}");

    public void Wrote(long at, string name, FencingToken token, string outcome, long sent) => Write("wrote", at, $"{name} {token} {outcome} {sent}");

    /// <summary>Logs that all probes with the specified name prefix have completed.</summary>
    public void Probed(string prefix) => Write("probed", Now, $"{prefix}");

    /// <summary>Logs that a provider's <c>DisposeAsync</c> has completed.</summary>
    public void Closed(long began) => Write("closed", Now, $"{began}");

    /// <summary>Logs the current resource usage of the process.</summary>
    public void Figures() =>
        Write("figures", Now, $"{ThreadPool.ThreadCount} {Timer.ActiveCount} {GC.GetTotalMemory(forceFullCollection: false)}");

    public void Failed(Exception failure) => Write("failed", Now, $"{failure.GetType().Name}: {failure.Message.ReplaceLineEndings(" ")}");

    private void Write(string word, long at, FormattableString rest)
    {
        var line = string.Create(CultureInfo.InvariantCulture, $"{word} {at} {rest.ToString(CultureInfo.InvariantCulture)} .");
        lock (_gate)
        {
            output.WriteLine(line);
            output.Flush();
        }
    }
}
