using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Administration;
using RedisLocking.Connections;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>Sends plain commands. It uses the engine's connection, so it logs in and finds the primary as the locks do.</summary>
internal sealed class DoctorClient : IAsyncDisposable
{
    // What the Sentinels and the start of the process may add to an attempt to connect.
    private static readonly TimeSpan AttemptMargin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly ScriptRunner _runner;
    private readonly ClientFactory _factory;

    public DoctorClient(RedisLockOptions options, KeySpace keys, TimeProvider clock)
    {
        var monotonic = new MonotonicClock(clock);
        Timeout = options.OperationDeadline;

        // The client tells why it cannot connect only after its first attempts. By default, they take up to 15 s.
        var settings = ConnectionText.Parse(options.ConnectionString!);
        (settings.ConnectRetry, settings.ConnectTimeout) = (1, Math.Min(settings.ConnectTimeout, (int)Timeout.TotalMilliseconds));
        _factory = new ClientFactory(settings, options.Credentials, monotonic);
        _runner = new ScriptRunner(RedisConnection.To(_factory, monotonic, NullLogger.Instance), keys, monotonic);
    }

    /// <summary>How long one operation may take.</summary>
    public TimeSpan Timeout { get; }

    public TimeProvider Clock => _runner.Clock.Provider;

    /// <summary>The settings of the connection string.</summary>
    public ConfigurationOptions Options => _factory.Options;

    /// <summary>The name of the Redis user.</summary>
    public string User => Options.User is { Length: > 0 } user ? user : "default";

    /// <summary>Whether a call must stay in one hash slot. It is known after the first answer.</summary>
    public bool HasSlots => _runner.Connection.Cluster.IsKnownToBeCluster;

    private TimeSpan Deadline => _runner.Clock.Now + Timeout;

    /// <summary>Like <see cref="PingAsync"/>, but does not wait for the timeout if the cause is known, such as a refused login.</summary>
    /// <exception cref="StoreFailure">No primary answers.</exception>
    public async Task<IConnectionMultiplexer> ConnectAsync()
    {
        // The attempt to connect can outlast the first ping. With Sentinels, it goes on after the opening has failed, so its end is estimated.
        var endOfAttempt = _runner.Clock.Now + TimeSpan.FromMilliseconds(Options.ConnectTimeout) + AttemptMargin;
        var connection = _runner.Connection;
        while (true)
        {
            var ping = PingAsync();
            await Task.WhenAny(ping, connection.OpenAsync());
            var why = connection.Current?.GetServers().Any(server => server.ServerType == ServerType.Sentinel) == true
                ? "the server is a Sentinel, so add serviceName=… to the connection string"
                : connection.Diagnosis;
            if (why is not null)
                throw new StoreFailure(why, mayHaveRun: false, innerException: null);

            try
            {
                return await ping;
            }
            catch (StoreFailure failure) when (!failure.IsLasting && !EntryRules.AreMissing(failure.Message) && _runner.Clock.Now < endOfAttempt)
            {
                await Task.Delay(RetryPause, Clock);
            }
        }
    }

    /// <summary>Returns the client when a server has answered.</summary>
    /// <exception cref="StoreFailure">No server answers.</exception>
    public Task<IConnectionMultiplexer> PingAsync() => RunAsync(async multiplexer =>
    {
        await multiplexer.GetDatabase().PingAsync();
        return multiplexer;
    });

    /// <summary>Sends a command, and sends it again while it has certainly not run.</summary>
    /// <exception cref="StoreFailure">It was refused or not answered.</exception>
    public Task<T> RunAsync<T>(Func<IConnectionMultiplexer, Task<T>> send)
    {
        var deadline = Deadline;
        return _runner.RunAsync(send, (multiplexer, call) => _runner.AnswerAsync(call(multiplexer), deadline), deadline);
    }

    /// <summary>Same, but returns null if the command was refused.</summary>
    /// <exception cref="StoreFailure">It was not answered.</exception>
    public async Task<RedisResult?> UnlessRefusedAsync(string command, params object[] arguments)
    {
        try
        {
            return await RunAsync(multiplexer => multiplexer.GetDatabase().ExecuteAsync(command, arguments, ScriptRunner.OnPrimary));
        }
        catch (StoreFailure refusal) when (refusal.IsLasting)
        {
            return null;
        }
    }

    /// <summary>Sends a command once. Returns the error with which the server or the client refused it, or null.</summary>
    /// <exception cref="StoreFailure">It was not answered.</exception>
    public Task<string?> RefusalOfAsync(Func<IConnectionMultiplexer, Task> send) => RunAsync(async multiplexer =>
    {
        try
        {
            await send(multiplexer);
            return null;
        }
        catch (Exception refusal) when (IsRefusal(refusal))
        {
            return refusal.Message;
        }
    });

    /// <summary>The matching keys of all primaries, page by page.</summary>
    /// <exception cref="StoreFailure">The scan was refused or not answered.</exception>
    public async IAsyncEnumerable<IReadOnlySet<string>> ScanAsync(string pattern, int pageSize)
    {
        var scan = new KeyScan(_runner, Timeout);
        for (var cursor = ScanCursor.First; cursor is not null;)
        {
            var page = await scan.PageAsync(pattern, cursor, pageSize);
            yield return page.Keys;
            cursor = page.Next;
        }
    }

    /// <summary>Asks a server to which the locks have no connection. Returns null if it does not connect or answer.</summary>
    /// <param name="options">The options for a client of that server alone.</param>
    /// <param name="ask">The question. It must end by itself.</param>
    public async Task<T?> VisitAsync<T>(ConfigurationOptions options, Func<IServer, Task<T?>> ask)
        where T : class
    {
        var connecting = _factory.For(options).ConnectAsync(attempts: 1);
        try
        {
            return await ask((await connecting.WaitAsync(Timeout, Clock)).GetServer(options.EndPoints[0]));
        }
        catch (Exception error) when (error is RedisException or TimeoutException)
        {
            return null;
        }
        finally
        {
            await ClientClosing.AbortAsync(connecting);
        }
    }

    public ValueTask DisposeAsync() => _runner.Connection.DisposeAsync();

    /// <summary>Whether the server answered with an error, or the connection string rules the command out.</summary>
    public static bool IsRefusal(Exception error) => error is RedisServerException or RedisCommandException;
}
