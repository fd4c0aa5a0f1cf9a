using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using RedisLocking.Connections;
using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Development;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking;

/// <summary>What both providers create from their options and services, before they connect to a server.</summary>
internal sealed class ProviderSetup(RedisLockOptions options, TimeProvider? timeProvider, ILoggerFactory? loggerFactory, IMeterFactory? meterFactory)
{
    /// <summary>What a server with the wrong policy can evict, for the warning.</summary>
    public const string Evicted = "a lock that is held, and grant it to a second holder";

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    public RedisLockOptions Options => options;

    public MonotonicClock Clock { get; } = new(timeProvider ?? TimeProvider.System);

    public IsolatedLogger Logger { get; } = new(loggerFactory?.CreateLogger(LockLog.Category));

    public LockMetrics Metrics { get; } = new(meterFactory);

    public KeySpace Keys { get; } = new(options.KeyPrefix);

    // The simulation sets the next three, so that a seed repeats its run.
    public LeaseIds Ids { get; init; } = new(timeProvider ?? TimeProvider.System);

    /// <summary>Chooses the pauses of a quorum's waiters.</summary>
    public Random Random { get; init; } = Random.Shared;

    /// <inheritdoc cref="ContentionServices.Stripes"/>
    public int Stripes { get; init; } = 64;

    /// <summary>The lease settings of callers that pass none.</summary>
    public LeaseTerms Defaults { get; } = LeaseTerms.Of(options.Ttl, options.MaxHold, owner: null, options.ReleaseInBackground);

    /// <param name="connection">The connection to the server of the locks. Null if they are on several servers.</param>
    public LeaseHost NewHost(RedisConnection? connection) => new(Clock, Metrics, Logger)
    {
        Connection = connection,
        ReleasesInBackground = options.ReleaseInBackground,
        Traces = connection is null ? null : new HolderTraces(connection, Clock),
        Rules = new FlowRules(options.Deadlocks, Logger, options.DevelopmentHelp == true ? NewWatch() : null),
    };

    /// <summary>Waits for queued log lines and measurements. The timeout is in real time, because an injected clock may stand still.</summary>
    public async Task FlushTelemetryAsync() =>
        await Task.WhenAll(Logger.FlushAsync(), Metrics.FlushAsync()).WaitAsync(FlushTimeout, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private FlowWatch NewWatch() => new((held, asked, site, otherSite) => Logger.OppositeOrders(held, asked, site, otherSite));
}
