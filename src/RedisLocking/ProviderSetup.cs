using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using RedisLocking.Acquisition;
using RedisLocking.Availability;
using RedisLocking.Connections;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Development;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking;

/// <summary>
/// Contains the objects that <see cref="RedisLockProvider"/> and <see cref="RedisQuorumLockProvider"/> create from their options and services before
/// they connect to a server.
/// </summary>
internal sealed class ProviderSetup(RedisLockOptions options, TimeProvider? timeProvider, ILoggerFactory? loggerFactory, IMeterFactory? meterFactory)
{
    /// <summary>The text that completes the warning about an unsafe eviction policy. It describes what the server can evict, and the consequence.</summary>
    public const string EvictionRisk = "a lock that is held, and grant it to a second holder";

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    public RedisLockOptions Options => options;

    public MonotonicClock Clock { get; } = new(timeProvider ?? TimeProvider.System);

    public IsolatedLogger Logger { get; } = new(loggerFactory?.CreateLogger(LockLog.Category));

    public OutageLog OutageLog { get; } = new(timeProvider);

    public LockMetrics Metrics { get; } = new(meterFactory);

    public KeySpace Keys { get; } = new(options.KeyPrefix);

    /// <summary>
    /// Gets the source of lease IDs. The simulation tests set this property, <see cref="Random"/> and <see cref="StripeCount"/>, so that a run can be
    /// reproduced from its random seed.
    /// </summary>
    public LeaseIds Ids { get; init; } = new(timeProvider ?? TimeProvider.System);

    /// <summary>Gets the source of the random retry delays for a quorum's waiters.</summary>
    public Random Random { get; init; } = Random.Shared;

    /// <inheritdoc cref="AcquisitionServices.StripeCount"/>
    public int StripeCount { get; init; } = 64;

    /// <inheritdoc cref="ThreadPoolProbe.WasStarved"/>
    public Func<TimeSpan, bool> WasPoolStarved { get; init; } = ThreadPoolProbe.Shared.WasStarved;

    /// <summary>Gets the lease settings for callers that don't specify any.</summary>
    public LeaseTerms Defaults { get; } = LeaseTerms.Create(options.Ttl, options.MaxHold, owner: null, options.ReleaseInBackground);

    /// <summary>Creates the host for the provider's leases.</summary>
    /// <param name="connection">The connection to the Redis server that stores the locks, or null for a quorum.</param>
    public LeaseHost CreateHost(RedisConnection? connection) => new(Clock, Metrics, Logger)
    {
        Connection = connection,
        OutageLog = OutageLog,
        ReleasesInBackground = options.ReleaseInBackground,
        HandoffWindowOverride = options.HandoffWindowOverride,
        Traces = connection is null ? null : new HolderTraces(connection, Clock),
        Rules = new FlowRules(options.Deadlocks, Logger, CreateLockOrderMonitorIfEnabled()),
    };

    public OverloadPolicy CreateOverloadPolicy() => new(WasPoolStarved, options.OperationDeadline, options.MaxOutage);

    /// <summary>Waits for queued log entries and measurements. The timeout is in real time, because an injected clock might be paused.</summary>
    public async Task FlushTelemetryAsync()
    {
        OutageLog.Dispose();
        var flushed = Task.WhenAll(Logger.FlushAsync(), Metrics.FlushAsync());
        await flushed.WaitAsync(FlushTimeout, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private LockOrderMonitor? CreateLockOrderMonitorIfEnabled()
    {
        if (options.DevelopmentHelp != true)
            return null;

        return new LockOrderMonitor((held, requested, site, otherSite) => Logger.LockOrderInversionDetected(held, requested, site, otherSite));
    }
}
