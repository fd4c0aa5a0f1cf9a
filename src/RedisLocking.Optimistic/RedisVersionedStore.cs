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
/// A versioned store in Redis. Use one instance per application. With dependency injection,
/// <c>AddRedisOptimisticStore</c> creates it. Each request is executed once or not at all, even if the connection fails:
/// if an answer is lost, the request is sent again, and Redis recognizes it by its number.
/// </summary>
public sealed class RedisVersionedStore : IVersionedStore, IHasConnections, IAsyncDisposable, IDisposable
{
    private const string LogCategory = "RedisLocking.Optimistic";

    private readonly RedisConnection _connection;
    private readonly StoreKeys _keys;
    private readonly StoreMetrics _metrics;
    private readonly StoreCalls _calls;
    private readonly EntryListing _listing;
    private readonly RedisStoreHistory _history;
    private readonly EndedLeases _endedLeases;
    private readonly ScriptRunner _runner;
    private volatile bool _disposed;

    /// <summary>Creates a store with its own connection, which the first call opens.</summary>
    /// <param name="options">The options. <see cref="RedisStoreOptions.ConnectionString"/> is required.</param>
    /// <param name="timeProvider">The clock. Null uses the system clock.</param>
    /// <param name="loggerFactory">Creates the logger, with the category <c>RedisLocking.Optimistic</c>. Null logs nothing.</param>
    /// <exception cref="ArgumentException">An option is missing or out of range. The message names it.</exception>
    public RedisVersionedStore(RedisStoreOptions options, TimeProvider? timeProvider = null, ILoggerFactory? loggerFactory = null)
        : this(options, timeProvider, loggerFactory, meterFactory: null)
    {
    }

    /// <summary>Same, with a factory for the meter <c>RedisLocking.Optimistic</c>. If it is null, the store creates the meter.</summary>
    public RedisVersionedStore(RedisStoreOptions options, TimeProvider? timeProvider, ILoggerFactory? loggerFactory, IMeterFactory? meterFactory)
        : this(RedisStoreOptionsRules.Validated(options, needsConnection: true), (clock, logger) => RedisConnection.To(options.ConnectionString!, clock, logger, options.Credentials), timeProvider, loggerFactory, meterFactory)
    {
    }

    /// <summary>Creates a store that uses a connection of the application and never closes it.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="options">The options. Null uses the defaults.</param>
    /// <param name="timeProvider">The clock. Null uses the system clock.</param>
    /// <param name="loggerFactory">Creates the logger, with the category <c>RedisLocking.Optimistic</c>. Null logs nothing.</param>
    /// <exception cref="ArgumentException">An option is out of range. The message names it.</exception>
    public RedisVersionedStore(IConnectionMultiplexer connection, RedisStoreOptions? options = null, TimeProvider? timeProvider = null, ILoggerFactory? loggerFactory = null)
        : this(connection, options, timeProvider, loggerFactory, meterFactory: null)
    {
    }

    /// <summary>Same, with a factory for the meter <c>RedisLocking.Optimistic</c>. If it is null, the store creates the meter.</summary>
    public RedisVersionedStore(IConnectionMultiplexer connection, RedisStoreOptions? options, TimeProvider? timeProvider, ILoggerFactory? loggerFactory, IMeterFactory? meterFactory)
        : this(RedisStoreOptionsRules.Validated(options ?? new RedisStoreOptions(), needsConnection: false), (clock, logger) => RedisConnection.Of(connection, clock, logger), timeProvider, loggerFactory, meterFactory)
    {
        ArgumentNullException.ThrowIfNull(connection);
    }

    private RedisVersionedStore(RedisStoreOptions options, Func<MonotonicClock, ILogger, RedisConnection> connect, TimeProvider? timeProvider, ILoggerFactory? loggerFactory, IMeterFactory? meterFactory)
    {
        TimeProvider = timeProvider ?? TimeProvider.System;
        SerializerOptions = JsonSettings.Frozen(options.SerializerOptions);
        var clock = new MonotonicClock(TimeProvider);
        _connection = connect(clock, new IsolatedLogger(loggerFactory?.CreateLogger(LogCategory)));
        _connection.WarnOfEviction("versioned values, or the records that keep a repeated request from running twice");
        _keys = new StoreKeys(options.KeyPrefix, options.Partition, _connection.Cluster);
        _metrics = new StoreMetrics(meterFactory);
        _runner = new ScriptRunner(_connection, new KeySpace(options.KeyPrefix), clock);
        _calls = new StoreCalls(_runner, _keys, _metrics, options.OperationDeadline);
        _listing = new EntryListing(_calls, new KeyScan(_runner, options.OperationDeadline), _keys, _connection.Cluster);
        _history = new RedisStoreHistory(_calls, _keys, _connection, clock, _metrics);
        _endedLeases = new EndedLeases(_history.RemoveEndedAsync);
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
            await SessionLifetimes.TakeAsync(encoded.MissingSlotLeases, request.FirstKey, cancellationToken).ConfigureAwait(false);
            encoded = new EncodedTransaction(request, _keys, _connection.Database);
        }

        var answer = await _calls.RunAsync(new TransactionCall(request, encoded), cancellationToken).ConfigureAwait(false);
        _endedLeases.Follow(encoded.Lifetimes);
        return TransactionAnswer.Read(answer, request, encoded.Keys);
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
        EntryNames.ThrowIfNoName(name);
        ObjectDisposedException.ThrowIf(_disposed, this);
        return new RedisSequence(_keys.Sequence(name), options, _calls);
    }

    /// <summary>Closes the store's own connection, if it has one.</summary>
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
