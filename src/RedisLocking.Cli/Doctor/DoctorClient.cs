using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Administration;
using RedisLocking.Configuration;
using RedisLocking.Connections;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Sends raw Redis commands for <c>redislock doctor</c>. It uses the library's connection code, so it authenticates and finds the primary in the same way
/// as a lock provider.
/// </summary>
internal sealed class DoctorClient : IAsyncDisposable
{
    // The time that Sentinel discovery and process startup can add to a connection attempt.
    private static readonly TimeSpan AttemptMargin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private readonly ScriptRunner _runner;
    private readonly ClientFactory _factory;

    public DoctorClient(RedisLockOptions options, KeySpace keys, TimeProvider clock)
    {
        var monotonic = new MonotonicClock(clock);
        Timeout = options.OperationDeadline;

        // The Redis client reports why it can't connect only after its initial attempts, which take up to 15 seconds by default.
        var settings = ClientOptions.Parse(options.ConnectionString!);
        settings.ConnectRetry = 1;
        settings.ConnectTimeout = Math.Min(settings.ConnectTimeout, (int)Timeout.TotalMilliseconds);
        _factory = new ClientFactory(settings, options.Credentials, monotonic);
        _runner = new ScriptRunner(RedisConnection.Create(_factory, monotonic, NullLogger.Instance), keys, monotonic);
    }

    /// <summary>Gets the timeout of one operation.</summary>
    public TimeSpan Timeout { get; }

    public TimeProvider Clock => _runner.Clock.Provider;

    /// <summary>Gets the settings from the connection string.</summary>
    public ConfigurationOptions Options => _factory.Options;

    /// <summary>Gets the name of the Redis user.</summary>
    public string User => GetUserName(Options);

    /// <summary>Gets the name of the user on the Sentinels.</summary>
    public string SentinelUser => GetUserName(SentinelLogin.Apply(Options));

    /// <summary>Gets a value indicating whether the keys of a call must be in one hash slot. It's known after the first reply.</summary>
    public bool HasSlots => _runner.Connection.Cluster.IsKnownToBeCluster;

    /// <summary>Connects like <see cref="PingAsync"/>, but fails immediately if the cause is known, such as a failed authentication.</summary>
    /// <exception cref="StoreFailure">No primary responds.</exception>
    public async Task<IConnectionMultiplexer> ConnectAsync()
    {
        // The first ping can time out while the client is still connecting, so retry until the connection attempt is over. With Sentinel, the attempt
        // continues even after OpenAsync has failed, so the time at which it ends must be estimated.
        var endOfAttempt = _runner.Clock.Now + TimeSpan.FromMilliseconds(Options.ConnectTimeout) + AttemptMargin;
        var connection = _runner.Connection;
        while (true)
        {
            var ping = PingAsync();
            await Task.WhenAny(ping, connection.OpenAsync());
            var reason = FindKnownFailure(connection);
            if (reason is not null)
                throw new StoreFailure(reason, mayHaveRun: false, innerException: null);

            try
            {
                return await ping;
            }
            catch (StoreFailure failure) when (IsTransient(failure) && _runner.Clock.Now < endOfAttempt)
            {
                await Task.Delay(RetryDelay, Clock);
            }
        }
    }

    /// <summary>Returns the connection after a server has responded.</summary>
    /// <exception cref="StoreFailure">No server responds.</exception>
    public Task<IConnectionMultiplexer> PingAsync() => RunAsync(async multiplexer =>
    {
        await multiplexer.GetDatabase().PingAsync();
        return multiplexer;
    });

    /// <summary>Sends a command, and retries it as long as it's certain that the command hasn't run.</summary>
    /// <exception cref="StoreFailure">The command was rejected or timed out.</exception>
    public Task<T> RunAsync<T>(Func<IConnectionMultiplexer, Task<T>> send)
    {
        var deadline = CreateDeadline();
        return _runner.RunAsync(send, (multiplexer, call) => _runner.WaitForReplyAsync(call(multiplexer), deadline), deadline);
    }

    /// <summary>Sends a command like <see cref="RunAsync"/>, but returns null if the command is rejected.</summary>
    /// <exception cref="StoreFailure">The server didn't respond.</exception>
    public async Task<RedisResult?> TryExecuteAsync(string command, params object[] arguments)
    {
        try
        {
            return await RunAsync(multiplexer => multiplexer.GetDatabase().ExecuteAsync(command, arguments, ScriptRunner.OnPrimary));
        }
        catch (StoreFailure rejection) when (rejection.IsPermanent)
        {
            return null;
        }
    }

    /// <summary>Sends a command once. Returns the error message if the server or the client rejects it, and otherwise null.</summary>
    /// <exception cref="StoreFailure">The server didn't respond.</exception>
    public Task<string?> FindRejectionAsync(Func<IConnectionMultiplexer, Task> send) => RunAsync(async multiplexer =>
    {
        try
        {
            await send(multiplexer);
            return null;
        }
        catch (Exception rejection) when (IsRejection(rejection))
        {
            return rejection.Message;
        }
    });

    /// <summary>Returns the matching keys of all primaries, page by page.</summary>
    /// <exception cref="StoreFailure">The scan was rejected or timed out.</exception>
    public async IAsyncEnumerable<IReadOnlySet<string>> ScanAsync(string pattern, int pageSize)
    {
        var scan = new KeyScan(_runner, Timeout);
        var cursor = ScanCursor.First;
        while (cursor is not null)
        {
            var page = await scan.GetPageAsync(pattern, cursor, pageSize);
            yield return page.Keys;
            cursor = page.Next;
        }
    }

    /// <summary>Queries a server that the locks have no connection to. Returns null if the server is unreachable or doesn't respond.</summary>
    /// <param name="options">The options for a connection to only that server.</param>
    /// <param name="query">The query, which must apply its own timeout.</param>
    public async Task<T?> QueryServerAsync<T>(ConfigurationOptions options, Func<IServer, Task<T?>> query)
        where T : class
    {
        var connecting = _factory.WithOptions(options).ConnectAsync(attempts: 1);
        try
        {
            var multiplexer = await connecting.WaitAsync(Timeout, Clock);
            return await query(multiplexer.GetServer(options.EndPoints[0]));
        }
        catch (Exception error) when (error is RedisException or TimeoutException)
        {
            return null;
        }
        finally
        {
            await ClientShutdown.AbortAsync(connecting);
        }
    }

    public ValueTask DisposeAsync() => _runner.Connection.DisposeAsync();

    /// <summary>Determines whether the server replied with an error, or the connection string disables the command.</summary>
    public static bool IsRejection(Exception error) => error is RedisServerException or RedisCommandException;

    private static string GetUserName(ConfigurationOptions options) => options.User is { Length: > 0 } user ? user : "default";

    private TimeSpan CreateDeadline() => _runner.Clock.Now + Timeout;

    /// <summary>Returns the reason why the connection can't be used, or null if no reason is known.</summary>
    private static string? FindKnownFailure(RedisConnection connection)
    {
        var isSentinel = connection.Current?.GetServers().Any(server => server.ServerType == ServerType.Sentinel) == true;
        return isSentinel ? "the server is a Sentinel, so add serviceName=… to the connection string" : connection.Diagnosis;
    }

    private static bool IsTransient(StoreFailure failure) => !failure.IsPermanent && !ConnectionRules.AreMissing(failure.Message);
}
