using Microsoft.Extensions.Options;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Server.Stores;

/// <summary>The service's own connection to the Redis of the locks. It is used for the messages between replicas, for recorded answers, and to read its memory.</summary>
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
        ChannelPrefix = ConnectionText.ChannelPrefixOf(options.Value.ConnectionString!);
        var clock = new MonotonicClock(time);
        _connection = RedisConnection.To(options.Value.ConnectionString!, clock, loggers.CreateLogger(LockLog.Category), options.Value.Credentials);
        Scripts = new ScriptResender(new ScriptRunner(_connection, new KeySpace(KeyPrefix), clock), _deadline);

        // A replica of the service that only listens makes no call that could show it a failover.
        _roleChecks = time.CreateTimer(_ => _connection.CheckRole(), state: null, RoleCheck.Interval * 2, RoleCheck.Interval * 2);
    }

    /// <summary>Runs scripts that may be sent again.</summary>
    public ScriptResender Scripts { get; }

    public IEnumerable<ScriptRunner> Runners => [Scripts.Runner];

    /// <summary>The beginning of the service's keys and channels, which is that of the locks.</summary>
    public string KeyPrefix { get; }

    /// <summary>The logical database of the locks.</summary>
    public int Database => _connection.Database;

    /// <summary>The channel prefix of the connection string.</summary>
    public string ChannelPrefix { get; }

    /// <summary>Adds an action that runs when the connection was opened, and again for each connection that replaces it. Call it before the first call.</summary>
    public void WhenOpened(Action<IConnectionMultiplexer> act) => _connection.WhenOpened(act);

    /// <summary>The connection. It is opened if needed.</summary>
    /// <exception cref="TimeoutException">The connection was not opened within the operation deadline.</exception>
    /// <exception cref="RedisException">The connection could not be opened.</exception>
    /// <exception cref="NoPrimaryException">The Sentinels named no server.</exception>
    public Task<IConnectionMultiplexer> OpenAsync(CancellationToken cancellationToken) => _connection.OpenAsync().WaitAsync(_deadline, _time, cancellationToken);

    /// <summary>Whether the exception means that Redis did not answer, or that there is no server.</summary>
    public static bool IsUnavailable(Exception failure) => failure is StoreFailure or RedisException or TimeoutException or NoPrimaryException;

    /// <summary>Runs a call to Redis.</summary>
    /// <inheritdoc cref="OpenAsync"/>
    public async Task<T> AskAsync<T>(Func<IConnectionMultiplexer, Task<T>> ask, CancellationToken cancellationToken)
    {
        var redis = await OpenAsync(cancellationToken);

        // The client has no timeout of its own, and continues on its reader thread.
        return await ask(redis).WaitAsync(_deadline, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    /// <summary>Asks a question. Returns its answer within the operation deadline, or the failure.</summary>
    public async Task<(T? Answer, Exception? Failure)> TryAskAsync<T>(Func<Task<T>> ask, CancellationToken cancellationToken) =>
        await ServerQuestion.AskAsync(ask, _deadline, Scripts.Runner.Clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    public async ValueTask DisposeAsync()
    {
        await _roleChecks.DisposeAsync();
        await _connection.DisposeAsync();
    }
}
