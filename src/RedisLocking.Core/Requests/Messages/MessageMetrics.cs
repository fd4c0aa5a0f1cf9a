using System.Diagnostics.Metrics;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>Records the metrics of locked messages.</summary>
internal static class MessageMetrics
{
    // The meter is static because the public constructors of the MediatR behaviors don't receive an IMeterFactory.
    private static readonly Meter Meter = new("RedisLocking");

    private static readonly Counter<long> SkippedLocks = Meter.CreateCounter<long>(
        "redislocking.message.skipped_locks", "{message}", "Messages that succeeded without one of their locks because a placeholder had no value.");

    public static void CountSkippedLock(string messageType, string placeholder) =>
        SkippedLocks.Add(1, new("redislocking.message.type", messageType), new("redislocking.placeholder", placeholder));
}
