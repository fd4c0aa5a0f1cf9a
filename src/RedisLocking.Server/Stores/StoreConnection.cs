using Microsoft.Extensions.Options;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Server.Stores;

/// <summary>
/// Represents the service's dedicated connection to the Redis server of the locks. It's used for messages between service instances, for idempotency
/// records, and to read the memory usage.
/// </summary>
internal sealed class StoreConnection : IHasConnections, IAsyncDisposable
{
    private readonly RedisConnection _connection;
    private readonly TimeSpan _deadline;
    private readonly TimeProvider _time;
    private readonly ITimer _roleChecks;

    public StoreConnection(IOptions<RedisLockOptions> options, TimeProvider time, ILoggerFactory loggers)
    {
        _time = time;
        _deadline = options.Value.OperationDeadline;
        KeyPrefix = options.Value.KeyPrefix;
        ChannelPrefix = ClientOptions.GetChannelPrefix(options.Value.ConnectionString!);
        var clock = new MonotonicClock(time);
        var logger = loggers.CreateLogger(LockLog.Category);
        _connection = RedisConnection.Create(options.Value.ConnectionString!, clock, logger, options.Value.Credentials, needsSpare: false);
        Scripts = new ScriptResender(new ScriptRunner(_connection, new KeySpace(KeyPrefix), clock), _deadline);

        // Check periodically that the server is still the primary, because an instance that only subscribes makes no call that would reveal a failover.
        var checkInterval = RoleCheck.Interval * 2;
        _roleChecks = time.CreateTimer(_ => _connection.CheckRole(), state: null, dueTime: checkInterval, period: checkInterval);
    }

    /// <summary>Gets the runner for idempotent scripts, which it can resend.</summary>
    public ScriptResender Scripts { get; }

    public IEnumerable<ScriptRunner> Runners => [Scripts.Runner];

    /// <summary>Gets the prefix of the service's keys and channels, which is the same as for the locks.</summary>
    public string KeyPrefix { get; }

    /// <summary>Gets the logical database of the locks.</summary>
    public int Database => _connection.Database;

    /// <summary>Gets the channel prefix from the connection string.</summary>
    public string ChannelPrefix { get; }

    /// <summary>
    /// Registers an action that runs when the connection is opened, and again for each replacement. Register it before the connection is first used.
    /// </summary>
    public void WhenOpened(Action<IConnectionMultiplexer> action) => _connection.WhenOpened(action);

    /// <summary>Returns the connection, and opens it if necessary.</summary>
    /// <exception cref="TimeoutException">The connection was not opened within the operation deadline.</exception>
    /// <exception cref="RedisException">The connection could not be opened.</exception>
    /// <exception cref="NoPrimaryException">The Sentinels reported no primary.</exception>
    public Task<IConnectionMultiplexer> OpenAsync(CancellationToken cancellationToken) =>
        _connection.OpenAsync().WaitAsync(_deadline, _time, cancellationToken);

    /// <summary>Determines whether an exception means that the call to Redis failed, or that there is no primary.</summary>
    public static bool IsUnavailable(Exception failure) => failure is StoreFailure or RedisException or TimeoutException or NoPrimaryException;

    /// <summary>Runs a call to Redis. The operation deadline applies separately to opening the connection and to the call.</summary>
    /// <exception cref="TimeoutException">The connection wasn't opened or Redis didn't reply within the operation deadline.</exception>
    /// <exception cref="RedisException">The connection could not be opened, or the call failed.</exception>
    /// <exception cref="NoPrimaryException">The Sentinels reported no primary.</exception>
    public async Task<T> ExecuteAsync<T>(Func<IConnectionMultiplexer, Task<T>> operation, CancellationToken cancellationToken)
    {
        var redis = await OpenAsync(cancellationToken);

        // The Redis client's timeout is longer than the deadline. Yield, so that the caller doesn't continue on the client's reader thread.
        return await operation(redis).WaitAsync(_deadline, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    /// <summary>Runs a query, and returns its result or the exception. It waits no longer than the operation deadline.</summary>
    public async Task<(T? Result, Exception? Failure)> TryQueryAsync<T>(Func<Task<T>> operation, CancellationToken cancellationToken) =>
        await ServerQuery.SendAsync(operation, _deadline, Scripts.Runner.Clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    public async ValueTask DisposeAsync()
    {
        await _roleChecks.DisposeAsync();
        await _connection.DisposeAsync();
    }
}
