using RedisLocking.Configuration;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Creates our own clients for one set of servers, each with the current credentials.</summary>
internal sealed class ClientFactory(ConfigurationOptions options, ClientCredentials credentials, MonotonicClock clock)
{
    // Callers repeat failed attempts many times a second. The application's callback may ask a service for a token, and must not run that often.
    private static readonly TimeSpan ReuseTime = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private Task<ConfigurationOptions>? _setup;
    private TimeSpan _setupEnded;
    private volatile string? _failure;
    private volatile bool _needsResp3;

    /// <summary>The options without the password file and the callback.</summary>
    public ConfigurationOptions Options => options;

    public bool CanCredentialsChange => credentials.CanChange;

    /// <summary>Why the last client could not be set up or log in. Null if it had no such problem.</summary>
    public string? Trouble => _failure ?? (Volatile.Read(ref _setup) is { IsCompleted: false } ? $"{credentials.Source} has given no answer yet" : null);

    /// <summary>A factory with the same credentials, for a variant of the options.</summary>
    public ClientFactory For(ConfigurationOptions variant) => new(variant, credentials, clock) { _needsResp3 = _needsResp3 };

    /// <summary>Called when a client has logged in by itself.</summary>
    public void ForgetTrouble() => _failure = null;

    /// <summary>Creates a client, and waits for its first attempts to connect. It may be returned without a connection, and then goes on trying.</summary>
    /// <param name="attempts">The number of these attempts. Null takes it from the options.</param>
    /// <exception cref="ClientSetupException">The connection string has no valid server, or the password file or the callback failed.</exception>
    public async Task<IConnectionMultiplexer> ConnectAsync(int? attempts = null)
    {
        // Connecting resolves names and may block for a while, so it must not run on the caller's thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (options.EndPoints.Count == 0)
        {
            _failure = $"ConnectionString has no valid server address (write {ConnectionString.Formats})";
            throw new ClientSetupException(_failure);
        }

        var current = credentials.CanChange ? await SetUpAsync().ConfigureAwait(false) : options;
        var client = await ConnectAsync(current, attempts).ConfigureAwait(false);
        if (ClientView.MissesCluster(client) && !_needsResp3)
        {
            _needsResp3 = true;
            await client.CloseAsync(allowCommandsToComplete: false).ConfigureAwait(false);
            client = await ConnectAsync(current, attempts).ConfigureAwait(false);
        }

        _failure = await RefusedLogin.ExplainAsync(client, credentials, current.Password).ConfigureAwait(false);
        return client;
    }

    private Task<ConnectionMultiplexer> ConnectAsync(ConfigurationOptions current, int? attempts)
    {
        var own = current.Clone();
        own.ConnectRetry = attempts ?? own.ConnectRetry;
        if (_needsResp3)
            own.Protocol = RedisProtocol.Resp3;
        return ConnectionMultiplexer.ConnectAsync(own);
    }

    private Task<ConfigurationOptions> SetUpAsync()
    {
        lock (_gate)
        {
            if (_setup is null || (_setup.IsCompleted && clock.Now - _setupEnded >= ReuseTime))
                _setup = SetUpOnceAsync();
            return _setup;
        }
    }

    private async Task<ConfigurationOptions> SetUpOnceAsync()
    {
        try
        {
            return await ClientSetup.RunAsync(options, credentials, clock).ConfigureAwait(false);
        }
        catch (ClientSetupException failure)
        {
            _failure = failure.Message;
            throw;
        }
        finally
        {
            _setupEnded = clock.Now;
        }
    }
}
