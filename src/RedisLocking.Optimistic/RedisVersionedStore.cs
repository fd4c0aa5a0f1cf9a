using System.Diagnostics.Metrics;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using RedisLocking.Administration;
using RedisLocking.Connections;
using RedisLocking.Core.Optimistic;
using RedisLocking.Core.Threads;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Configuration;
using RedisLocking.Optimistic.Diagnostics;
using RedisLocking.Optimistic.History;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Optimistic.Lifetimes;
using RedisLocking.Optimistic.Listing;
using RedisLocking.Optimistic.Sequences;
using RedisLocking.Optimistic.Transactions;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Optimistic;

/// <summary>
/// Provides a versioned store in Redis. Use one instance per application, or register it with <c>AddRedisOptimisticStore</c>. Each write is
/// executed at most once, even if the connection fails: if a reply is lost, the request is resent, and Redis recognizes the duplicate by
/// its number.
/// </summary>
/// <remarks>
/// If a Redis key contains data that the store didn't write, the call leaves it unchanged and throws <c>StoreUnavailableException</c> with the
/// key's name.
/// </remarks>
public sealed class RedisVersionedStore : IVersionedStore, IHasConnections, IAsyncDisposable, IDisposable
{
    private const string LogCategory = "RedisLocking.Optimistic";

    private readonly RedisConnection _connection;
    private readonly StoreKeys _keys;
    private readonly StoreMetrics _metrics;
    private readonly StoreCallDispatcher _calls;
    private readonly EntryListing _listing;
    private readonly RedisStoreHistory _history;
    private readonly LeaseEntryRemover _leaseEntryRemover;
    private readonly ScriptRunner _runner;
    private volatile bool _disposed;

    /// <summary>
    /// Initializes a new instance of the <see cref="RedisVersionedStore"/> class with a dedicated connection, which is opened by the first
    /// call.
    /// </summary>
    /// <param name="options">The options. <see cref="RedisStoreOptions.ConnectionString"/> is required.</param>
    /// <param name="timeProvider">The clock. If null, the system clock is used.</param>
    /// <param name="loggerFactory">The factory for the logger, whose category is <c>RedisLocking.Optimistic</c>. If null, nothing is logged.</param>
    /// <exception cref="ArgumentException">An option is missing or out of range. The message identifies it.</exception>
    public RedisVersionedStore(RedisStoreOptions options, TimeProvider? timeProvider = null, ILoggerFactory? loggerFactory = null)
        : this(options, timeProvider, loggerFactory, meterFactory: null)
    {
    }

    /// <summary>
    /// Initializes a new instance of the <see cref="RedisVersionedStore"/> class with a dedicated connection and a factory for the
    /// <c>RedisLocking.Optimistic</c> meter. If the factory is null, the store creates the meter.
    /// </summary>
    public RedisVersionedStore(RedisStoreOptions options, TimeProvider? timeProvider, ILoggerFactory? loggerFactory, IMeterFactory? meterFactory)
        : this(
            RedisStoreOptionsRules.Validate(options, needsConnection: true),
            (clock, logger) => RedisConnection.Create(options.ConnectionString!, clock, logger, options.Credentials, needsSpare: false),
            timeProvider,
            loggerFactory,
            meterFactory)
    {
    }

    /// <summary>
    /// Initializes a new instance of the <see cref="RedisVersionedStore"/> class with an application-managed connection, which the store
    /// never closes.
    /// </summary>
    /// <param name="connection">The connection.</param>
    /// <param name="options">The options. If null, the defaults are used.</param>
    /// <param name="timeProvider">The clock. If null, the system clock is used.</param>
    /// <param name="loggerFactory">The factory for the logger, whose category is <c>RedisLocking.Optimistic</c>. If null, nothing is logged.</param>
    /// <exception cref="ArgumentException">An option is out of range. The message identifies it.</exception>
    public RedisVersionedStore(
        IConnectionMultiplexer connection, RedisStoreOptions? options = null, TimeProvider? timeProvider = null, ILoggerFactory? loggerFactory = null)
        : this(connection, options, timeProvider, loggerFactory, meterFactory: null)
    {
    }

    /// <summary>
    /// Initializes a new instance of the <see cref="RedisVersionedStore"/> class with an application-managed connection and a factory for
    /// the <c>RedisLocking.Optimistic</c> meter. If the factory is null, the store creates the meter.
    /// </summary>
    public RedisVersionedStore(
        IConnectionMultiplexer connection, RedisStoreOptions? options, TimeProvider? timeProvider, ILoggerFactory? loggerFactory, IMeterFactory? meterFactory)
        : this(
            RedisStoreOptionsRules.Validate(options ?? new RedisStoreOptions(), needsConnection: false),
            (clock, logger) => RedisConnection.FromClient(connection, clock, logger),
            timeProvider,
            loggerFactory,
            meterFactory)
    {
        ArgumentNullException.ThrowIfNull(connection);
        ApplicationClientWarning.LogOnce(loggerFactory, LogCategory, nameof(RedisStoreOptions));
    }

    private RedisVersionedStore(
        RedisStoreOptions options,
        Func<MonotonicClock, ILogger, RedisConnection> connect,
        TimeProvider? timeProvider,
        ILoggerFactory? loggerFactory,
        IMeterFactory? meterFactory)
    {
        TimeProvider = timeProvider ?? TimeProvider.System;
        SerializerOptions = JsonSettings.CreateReadOnlyCopy(options.SerializerOptions);
        var clock = new MonotonicClock(TimeProvider);
        _connection = connect(clock, new IsolatedLogger(loggerFactory?.CreateLogger(LogCategory)));
        _connection.EnableEvictionWarning("versioned values, or the records that prevent a retried request from running twice");
        _keys = new StoreKeys(options.KeyPrefix, options.Partition, _connection.Cluster);
        _metrics = new StoreMetrics(meterFactory);
        _runner = new ScriptRunner(_connection, new KeySpace(options.KeyPrefix), clock);
        _calls = new StoreCallDispatcher(_runner, _keys, _metrics, options.OperationDeadline);
        _listing = new EntryListing(_calls, new KeyScan(_runner, options.OperationDeadline), _keys, _connection.Cluster);
        _history = new RedisStoreHistory(_calls, _keys, _connection, clock, _metrics);
        _leaseEntryRemover = new LeaseEntryRemover(_history.RemoveExpiredAsync);
    }

    /// <inheritdoc/>
    public JsonSerializerOptions SerializerOptions { get; }

    /// <inheritdoc/>
    public TimeProvider TimeProvider { get; }

    /// <inheritdoc/>
    public IStoreHistory History => _history;

    IEnumerable<ScriptRunner> IHasConnections.Runners => [_runner];

    /// <inheritdoc/>
    public async ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        ObjectDisposedException.ThrowIf(_disposed, this);
        var encoded = new EncodedTransaction(request, _keys, _connection.Database);
        if (encoded.MissingSlotLeases.Count > 0)
        {
            // In a Cluster, a session needs a lease in the hash slot of each bound entry. Acquire those leases, and then encode their IDs.
            await SessionLifetimes.AcquireSlotLeasesAsync(encoded.MissingSlotLeases, request.FirstKey, cancellationToken).ConfigureAwait(false);
            encoded = new EncodedTransaction(request, _keys, _connection.Database);
        }

        var reply = await _calls.RunAsync(new TransactionCall(request, encoded), cancellationToken).ConfigureAwait(false);
        _leaseEntryRemover.Track(encoded.LifetimeLeases);
        return TransactionReplyReader.Read(reply, request, encoded.Keys);
    }

    /// <inheritdoc/>
    public ValueTask<RangeReply> ReadRangeAsync(RangeRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        ObjectDisposedException.ThrowIf(_disposed, this);
        return _listing.ReadAsync(request, cancellationToken);
    }

    /// <inheritdoc/>
    public ISequence Sequence(string name, SequenceOptions? options = null)
    {
        EntryNames.ThrowIfInvalidSequenceName(name);
        ObjectDisposedException.ThrowIf(_disposed, this);
        return new RedisSequence(_keys.GetSequenceKey(name), options, _calls);
    }

    /// <summary>Disposes the store, and closes its connection unless the connection is application-managed.</summary>
    public void Dispose()
    {
        _disposed = true;
        _history.Dispose();
        _metrics.Dispose();
        _connection.Dispose();
    }

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync()
    {
        _disposed = true;
        _history.Dispose();
        _metrics.Dispose();
        return _connection.DisposeAsync();
    }
}
