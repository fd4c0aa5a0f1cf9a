using System.Globalization;
using RedisLocking.Configuration;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Completes the options of a new client with the reloaded login, the password file, and the application's callback.</summary>
internal static class ClientSetup
{
    private const string CallbackName = nameof(ClientCredentials.ConfigureClient);

    /// <summary>Returns a copy of the options with the current credentials. The timeout is the options' <c>connectTimeout</c>.</summary>
    /// <exception cref="ClientSetupException">The file or the callback failed, or took too long.</exception>
    public static async Task<ConfigurationOptions> RunAsync(ConfigurationOptions options, ClientCredentials credentials, MonotonicClock clock)
    {
        var timeout = TimeSpan.FromMilliseconds(options.ConnectTimeout);
        using var timeoutSource = new CancellationTokenSource(timeout, clock.Provider);
        var token = timeoutSource.Token;

        // Use another thread, so that the timeout also applies to a callback that blocks.
        var applying = Task.Run(() => ApplyAsync(options, credentials, token), CancellationToken.None);
        try
        {
            return await applying.WaitAsync(token).ConfigureAwait(false);
        }
        catch (Exception) when (token.IsCancellationRequested)
        {
            applying.IgnoreFailure();
            throw new ClientSetupException(string.Create(
                CultureInfo.InvariantCulture,
                $"{credentials.PasswordSource} did not complete within {timeout.TotalSeconds:0.###} s, the connectTimeout of the connection string"));
        }
    }

    private static async Task<ConfigurationOptions> ApplyAsync(
        ConfigurationOptions original, ClientCredentials credentials, CancellationToken cancellationToken)
    {
        var options = original.Clone();
        credentials.GetReloadedLogin()?.ApplyTo(options);
        if (credentials.PasswordFile is { } path)
            options.Password = ReadPassword(path);
        if (credentials.ConfigureClient is not { } configure)
            return options;

        try
        {
            await configure(options, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            throw new ClientSetupException($"{CallbackName} threw {error.GetType().Name}: {error.Message.TrimEnd('.')}", error);
        }

        // Clients that connect to different servers or databases could acquire the same lock concurrently.
        var hasSameTarget = options.EndPoints.SequenceEqual(original.EndPoints)
            && options.ServiceName == original.ServiceName
            && options.DefaultDatabase == original.DefaultDatabase;
        if (!hasSameTarget)
            throw new ClientSetupException($"{CallbackName} changed EndPoints, ServiceName or DefaultDatabase, which only the connection string may set");
        if (ClientKeyPrefix.IsSet(options))
            throw new ClientSetupException($"{CallbackName} set a key prefix, but {ClientKeyPrefix.Advice}");
        return ClientOptions.ApplyRequiredSettings(options);
    }

    private static string ReadPassword(string path)
    {
        try
        {
            return PasswordFile.Read(path);
        }
        catch (FormatException error)
        {
            throw new ClientSetupException($"{nameof(ClientCredentials.PasswordFile)} cannot be used: {error.Message.TrimEnd('.')}", error);
        }
    }
}
