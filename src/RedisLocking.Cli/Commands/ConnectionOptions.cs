using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Redis;
using RedisLocking.Cli.Service;
using RedisLocking.Configuration;
using RedisLocking.Core.Text;

namespace RedisLocking.Cli.Commands;

/// <summary>Defines the options that select the lock store. Each has an environment variable, which the command line overrides.</summary>
internal sealed class ConnectionOptions
{
    private const string DefaultRedis = "localhost:6379";
    private const string RedisSetting = "--redis (or REDISLOCK_REDIS, or ConnectionStrings__Redis)";
    private const string PrefixSetting = "--prefix (or REDISLOCK_PREFIX, or RedisLocking__KeyPrefix)";

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(1);

    private readonly Option<string> _redis = new("--redis")
    {
        Description = "The Redis server: host:port,password=…,ssl=true or redis://…, Sentinels with serviceName=…, or some nodes of a Cluster "
            + $"(REDISLOCK_REDIS, or ConnectionStrings__Redis; default: {DefaultRedis})",
        HelpName = "connection",
        Recursive = true,
    };

    private readonly Option<string> _passwordFile = new("--password-file")
    {
        Description = "A file that contains the Redis password. It is read again if a login is rejected, so the password can change while a lock is held "
            + "(REDISLOCK_PASSWORD_FILE)",
        HelpName = "file",
        Recursive = true,
    };

    private readonly Option<string> _server = new("--server")
    {
        Description = "The address of a lock service, instead of a Redis server (REDISLOCK_SERVER)",
        HelpName = "url",
        Recursive = true,
    };

    private readonly Option<string> _apiKey = new("--api-key")
    {
        Description = "The API key for the lock service. Use the variable to hide it from ps (REDISLOCK_API_KEY)",
        HelpName = "key",
        Recursive = true,
    };

    private readonly Option<string> _prefix = new("--prefix")
    {
        Description = "The prefix of all keys in Redis. Locks with different prefixes are independent "
            + "(REDISLOCK_PREFIX, or RedisLocking__KeyPrefix; default: locks)",
        HelpName = "prefix",
        Recursive = true,
    };

    private readonly Option<string> _timeout = new("--timeout")
    {
        Description = "The timeout of one operation: 10ms to 1m (REDISLOCK_TIMEOUT; default: 2s)",
        HelpName = "duration",
        Recursive = true,
    };

    public IEnumerable<Option> Options => [_redis, _passwordFile, _server, _apiKey, _prefix, _timeout];

    /// <summary>Creates the backend that the options specify, without connecting yet.</summary>
    /// <exception cref="CommandException">Both a Redis server and a lock service are specified, or a value is invalid.</exception>
    /// <exception cref="ArgumentException">A value is out of range.</exception>
    public ILockBackend Open(ParseResult parsed, Report report, TimeProvider clock)
    {
        if (SelectStore(parsed).Server is { } server)
            return new ServiceBackend(ParseServerAddress(server), GetValue(parsed, _apiKey, "REDISLOCK_API_KEY"), report.WriteNote, GetTimeout(parsed), clock);

        var options = CreateRedisOptions(parsed);
        foreach (var warning in GetWarnings(parsed, options))
            report.WriteNote(warning);
        return new RedisBackend(options, clock);
    }

    /// <summary>Creates the provider options for the specified Redis server.</summary>
    /// <exception cref="CommandException">A lock service is specified, or a value is invalid.</exception>
    public RedisLockOptions CreateRedisOptions(ParseResult parsed)
    {
        var (redis, server) = SelectStore(parsed);
        if (server is not null)
        {
            throw CommandException.Usage(
                $"{parsed.CommandResult.Command.Name} is for a Redis server, not a lock service. Specify the service's Redis server with --redis.");
        }

        var connectionString = redis ?? GetApplicationSetting(ConnectionString.ConfigurationKey);
        return new RedisLockOptions
        {
            ConnectionString = ValidateConnectionString(connectionString ?? DefaultRedis),
            PasswordFile = GetPasswordPath(parsed),
            KeyPrefix = GetPrefix(parsed),
            OperationDeadline = GetTimeout(parsed),
        };
    }

    /// <summary>Returns the store that the command line specifies. If it specifies none, the environment variables are used.</summary>
    private (string? Redis, string? Server) SelectStore(ParseResult parsed)
    {
        var redis = parsed.GetValue(_redis);
        var server = parsed.GetValue(_server);
        if (redis is not null && server is not null)
            throw CommandException.Usage("--redis and --server cannot be used together. Specify either a Redis server or a lock service.");

        if (redis is null && server is null)
        {
            redis = GetVariable("REDISLOCK_REDIS");
            server = GetVariable("REDISLOCK_SERVER");
            if (redis is not null && server is not null)
                throw CommandException.Usage("REDISLOCK_REDIS and REDISLOCK_SERVER are both set. Set only one of them: a Redis server, or a lock service.");
        }

        if (server is not null)
            ThrowIfRedisOptionIsSet(parsed);
        else if (redis is not null)
            ThrowIfServiceOptionIsSet(parsed);

        return (redis, server);
    }

    private void ThrowIfRedisOptionIsSet(ParseResult parsed)
    {
        if (parsed.GetValue(_prefix) is not null)
            throw CommandException.Usage("--prefix is for a Redis server. A lock service has its own prefix.");
        if (parsed.GetValue(_passwordFile) is not null)
            throw CommandException.Usage("--password-file is for a Redis server. For a lock service, use --api-key.");
    }

    private void ThrowIfServiceOptionIsSet(ParseResult parsed)
    {
        if (parsed.GetValue(_apiKey) is not null)
        {
            throw CommandException.Usage(
                "--api-key is for a lock service (--server). For a Redis server, add password=… to the connection string.");
        }
    }

    private IEnumerable<string> GetWarnings(ParseResult parsed, RedisLockOptions options)
    {
        if (SettingValue.GetPrefixWarning(PrefixSetting, options.KeyPrefix) is { } prefixWarning)
            yield return prefixWarning;

        // A caller with an API key probably intends to use a lock service, whose locks might be on another Redis server or have another prefix.
        var hasApiKey = GetValue(parsed, _apiKey, "REDISLOCK_API_KEY") is not null;
        if (hasApiKey && SelectStore(parsed).Redis is null)
        {
            yield return "--api-key (or REDISLOCK_API_KEY) is ignored because no lock service is specified, and redislock connects directly to Redis. "
                + "To use a lock service, set --server or REDISLOCK_SERVER.";
        }
    }

    private string GetPrefix(ParseResult parsed)
    {
        var prefix = GetValue(parsed, _prefix, "REDISLOCK_PREFIX") ?? GetApplicationSetting(RedisLockSection.KeyPrefixKey);
        var options = new RedisLockOptions();
        if (prefix is not null)
            options.KeyPrefix = SettingValue.TrimLineEnding(prefix);

        if (RedisLockOptionsRules.FindErrors(options) is [var error, ..])
            throw CommandException.Usage(error.Replace(nameof(options.KeyPrefix), PrefixSetting, StringComparison.Ordinal));
        return options.KeyPrefix;
    }

    private static string ValidateConnectionString(string connectionString)
    {
        if (RedisLockOptionsRules.ValidateConnectionString(connectionString) is { } reason)
            throw CommandException.Usage($"{RedisSetting} cannot be used: {reason}");
        return connectionString;
    }

    // The library also checks the file, but its message refers to the library's option instead of the flag.
    private string? GetPasswordPath(ParseResult parsed)
    {
        var path = GetValue(parsed, _passwordFile, "REDISLOCK_PASSWORD_FILE");
        if (path is null)
            return null;
        if (string.IsNullOrWhiteSpace(path))
            throw CommandException.Usage("--password-file (or REDISLOCK_PASSWORD_FILE) must be the path of a file, but is empty.");
        if (PasswordFile.Validate(path) is { } reason)
            throw CommandException.Usage($"--password-file (or REDISLOCK_PASSWORD_FILE) cannot be used: {reason}");
        return path;
    }

    private TimeSpan GetTimeout(ParseResult parsed)
    {
        if (GetValue(parsed, _timeout, "REDISLOCK_TIMEOUT") is not { } text)
            return DefaultTimeout;

        var timeout = DurationSetting.Parse(text);
        var isValid = timeout.IsExplicit && timeout.Value >= MinTimeout && timeout.Value <= MaxTimeout;
        if (!isValid)
            throw CommandException.Usage($"--timeout (or REDISLOCK_TIMEOUT) must be from 10ms to 1m, but is {SettingValue.FormatForMessage(text)}.");

        return timeout.Value;
    }

    private static Uri ParseServerAddress(string server)
    {
        if (Uri.TryCreate(server, UriKind.Absolute, out var address) && address.Scheme is "http" or "https")
            return address;

        throw CommandException.Usage(
            $"--server (or REDISLOCK_SERVER) must be a URL such as https://locks.example.org, but is {SettingValue.FormatForMessage(server)}.");
    }

    private static string? GetValue(ParseResult parsed, Option<string> option, string variable) => parsed.GetValue(option) ?? GetVariable(variable);

    /// <summary>Reads the variable for a configuration key as a .NET application does: in any case, and with <c>__</c> or a colon as the separator.</summary>
    private static string? GetApplicationSetting(string key) => Environment.GetEnvironmentVariables().Keys
        .Cast<string>()
        .Where(name => name.Replace("__", ":", StringComparison.Ordinal).Equals(key, StringComparison.OrdinalIgnoreCase))
        .Order(StringComparer.Ordinal)
        .Select(GetVariable)
        .LastOrDefault(value => value is not null);

    // An empty variable in a systemd unit or a manifest is treated as not set.
    private static string? GetVariable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
