using System.CommandLine;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Redis;
using RedisLocking.Cli.Service;
using RedisLocking.Configuration;
using RedisLocking.Core.Text;

namespace RedisLocking.Cli.Commands;

/// <summary>The options for the store. Each has an environment variable, which the command line overrides.</summary>
internal sealed class Connection
{
    private const string DefaultRedis = "localhost:6379";
    private const string ApplicationPrefixVariable = "RedisLocking__KeyPrefix";
    private const string RedisSetting = "--redis (or REDISLOCK_REDIS, or ConnectionStrings__Redis)";

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(2);

    private readonly Option<string> _redis = new("--redis")
    {
        Description = $"The Redis server: host:port,password=…,ssl=true or redis://…, with serviceName=… Sentinels, or some nodes of a Cluster (REDISLOCK_REDIS, or ConnectionStrings__Redis; default: {DefaultRedis})",
        HelpName = "connection",
        Recursive = true,
    };

    private readonly Option<string> _passwordFile = new("--password-file")
    {
        Description = "A file with the password of Redis. It is read again when a login is refused, so the password may change while a lock is held (REDISLOCK_PASSWORD_FILE)",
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
        Description = "The API key for the lock service. The variable keeps it out of ps (REDISLOCK_API_KEY)",
        HelpName = "key",
        Recursive = true,
    };

    private readonly Option<string> _prefix = new("--prefix")
    {
        Description = "The beginning of all keys in Redis. Locks with different prefixes are different locks (REDISLOCK_PREFIX; default: locks)",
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

    /// <summary>The store that the options name. It does not connect yet.</summary>
    /// <exception cref="CommandException">Both stores are named, or a value is invalid.</exception>
    /// <exception cref="ArgumentException">A value is out of range.</exception>
    public ILockBackend Open(ParseResult parsed, Report report, TimeProvider clock)
    {
        if (Choose(parsed).Server is { } server)
            return new ServiceBackend(Address(server), Value(parsed, _apiKey, "REDISLOCK_API_KEY"), report.WriteNote, Timeout(parsed), clock);

        var options = RedisOptions(parsed);
        foreach (var warning in GetWarnings(parsed, options))
            report.WriteNote(warning);
        return new RedisBackend(options, clock);
    }

    /// <summary>The options for the Redis that the command line names.</summary>
    /// <exception cref="CommandException">A lock service is named, or a value is invalid.</exception>
    public RedisLockOptions RedisOptions(ParseResult parsed) => Choose(parsed) is (var redis, null)
        ? new RedisLockOptions
        {
            ConnectionString = ValidateConnectionString(redis ?? Variable("ConnectionStrings__Redis") ?? DefaultRedis),
            PasswordFile = PasswordPath(parsed),
            KeyPrefix = Value(parsed, _prefix, "REDISLOCK_PREFIX") ?? new RedisLockOptions().KeyPrefix,
            OperationDeadline = Timeout(parsed),
        }
        : throw CommandException.Usage($"{parsed.CommandResult.Command.Name} is for a Redis server, and not for a lock service. Name the Redis of the service with --redis.");

    /// <summary>The store that the command line names. If it names none, the environment decides.</summary>
    private (string? Redis, string? Server) Choose(ParseResult parsed)
    {
        (string? Redis, string? Server) typed = (parsed.GetValue(_redis), parsed.GetValue(_server));
        var chosen = typed is (null, null) ? (Variable("REDISLOCK_REDIS"), Variable("REDISLOCK_SERVER")) : typed;
        return chosen switch
        {
            (not null, not null) when typed is (null, null) => throw CommandException.Usage("REDISLOCK_REDIS and REDISLOCK_SERVER are both set. Set only one of them: a Redis server, or a lock service."),
            (not null, not null) => throw CommandException.Usage("--redis and --server cannot be used together. Name a Redis server, or a lock service."),
            (_, not null) when parsed.GetValue(_prefix) is not null => throw CommandException.Usage("--prefix is for a Redis server. A lock service has its own prefix."),
            (_, not null) when parsed.GetValue(_passwordFile) is not null => throw CommandException.Usage("--password-file is for a Redis server. A lock service takes --api-key."),
            (not null, _) when parsed.GetValue(_apiKey) is not null => throw CommandException.Usage("--api-key is for a lock service (--server); the password of a Redis server is a part of its connection string, password=…"),
            _ => chosen,
        };
    }

    private IEnumerable<string> GetWarnings(ParseResult parsed, RedisLockOptions options)
    {
        if (ConnectionString.Parse(options.ConnectionString!).IsMalformed)
            yield return $"{RedisSetting} {ParsedConnectionString.MalformedPart}";
        if (SettingValue.GetPrefixWarning("--prefix (or REDISLOCK_PREFIX)", options.KeyPrefix) is { } prefixWarning)
            yield return prefixWarning;

        // .NET applications read environment variables case-insensitively.
        var applicationPrefix = Variable(ApplicationPrefixVariable) ?? Variable(ApplicationPrefixVariable.ToUpperInvariant());
        var usesDefaultPrefix = Value(parsed, _prefix, "REDISLOCK_PREFIX") is null;
        if (usesDefaultPrefix && applicationPrefix is not null && applicationPrefix != options.KeyPrefix)
        {
            yield return $"{ApplicationPrefixVariable} is '{applicationPrefix}', but redislock doesn't read that variable and uses the prefix "
                + $"'{options.KeyPrefix}'. To share locks with the application, set --prefix or REDISLOCK_PREFIX to the same value.";
        }
    }

    private static string ValidateConnectionString(string connectionString)
    {
        if (RedisLockOptionsRules.WhyUnusable(connectionString) is { } reason)
            throw CommandException.Usage($"{RedisSetting} cannot be used: {reason}");
        if (ConnectionString.Read(connectionString).EndPoints.Count == 0)
            throw CommandException.Usage($"{RedisSetting} has no valid server address. Write {ConnectionString.Formats}.");
        return connectionString;
    }

    // The library checks this too, but its message names its own option.
    private string? PasswordPath(ParseResult parsed) => Value(parsed, _passwordFile, "REDISLOCK_PASSWORD_FILE") switch
    {
        null => null,
        var path when string.IsNullOrWhiteSpace(path) => throw CommandException.Usage("--password-file (or REDISLOCK_PASSWORD_FILE) is the path of a file; it is empty."),
        var path when PasswordFile.WhyUnusable(path) is { } why => throw CommandException.Usage($"--password-file (or REDISLOCK_PASSWORD_FILE) cannot be used: {why}"),
        var path => path,
    };

    private TimeSpan Timeout(ParseResult parsed)
    {
        if (Value(parsed, _timeout, "REDISLOCK_TIMEOUT") is not { } text)
            return DefaultTimeout;

        var timeout = DurationSetting.Parse(text);
        var isValid = timeout.IsExplicit && timeout.Value >= TimeSpan.FromMilliseconds(10) && timeout.Value <= TimeSpan.FromMinutes(1);
        return isValid ? timeout.Value : throw CommandException.Usage($"--timeout (or REDISLOCK_TIMEOUT) is 10ms to 1m; {SettingValue.Display(text)} is not.");
    }

    private static Uri Address(string server) =>
        Uri.TryCreate(server, UriKind.Absolute, out var address) && address.Scheme is "http" or "https"
            ? address
            : throw CommandException.Usage(
                $"--server (or REDISLOCK_SERVER) is an address such as https://locks.example.org; {SettingValue.Display(server)} is not.");

    private static string? Value(ParseResult parsed, Option<string> option, string variable) => parsed.GetValue(option) ?? Variable(variable);

    // An empty variable in a unit file or a manifest means that it is not set.
    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
