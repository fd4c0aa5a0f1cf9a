using System.Globalization;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Writes one line per event, so that killing the process loses at most the last line. A line contains the event name, a timestamp, the details, and
/// a final period that marks the line as complete. Timestamps come from the monotonic clock that all processes on a machine share.
/// </summary>
internal sealed class EventLog(TextWriter output)
{
    private readonly Lock _gate = new();
    private int _lastAttemptId;

    public static long Now => TimeProvider.System.GetTimestamp();

    public int LogRequested(long at, LockChoicePart part, TimeSpan wait)
    {
        var attemptId = Interlocked.Increment(ref _lastAttemptId);
        Write("asked", at, $"{attemptId} {part.Name} {part.Kind} {wait.TotalMilliseconds} {part.Options.MinHold?.TotalMilliseconds ?? 0}");
        return attemptId;
    }

    public void LogGranted(long at, int attemptId, ILockLease lease) => Write("granted", at, $"{attemptId} {lease.LeaseId} {lease.FencingToken}");

    /// <summary>Logs any other event for an acquire attempt or its lease.</summary>
    public void LogEvent(string eventName, long at, int attemptId) => Write(eventName, at, $"{attemptId}");

    public void LogReleased(long at, int attemptId, string outcome) => Write("released", at, $"{attemptId} {outcome}");

    public void LogWrite(long at, string name, FencingToken token, string outcome, long sent) => Write("wrote", at, $"{name} {token} {outcome} {sent}");

    /// <summary>Logs that all probes with the specified name prefix have completed.</summary>
    public void LogProbed(string prefix) => Write("probed", Now, $"{prefix}");

    /// <summary>Logs that a provider's <c>DisposeAsync</c> has completed.</summary>
    public void LogClosed(long startedAt) => Write("closed", Now, $"{startedAt}");

    /// <summary>Logs the current resource usage of the process.</summary>
    public void LogResourceUsage() =>
        Write("figures", Now, $"{ThreadPool.ThreadCount} {Timer.ActiveCount} {GC.GetTotalMemory(forceFullCollection: false)}");

    public void LogFailure(Exception failure) => Write("failed", Now, $"{failure.GetType().Name}: {failure.Message.ReplaceLineEndings(" ")}");

    private void Write(string eventName, long at, FormattableString details)
    {
        var line = string.Create(CultureInfo.InvariantCulture, $"{eventName} {at} {details.ToString(CultureInfo.InvariantCulture)} .");
        lock (_gate)
        {
            output.WriteLine(line);
            output.Flush();
        }
    }
}
