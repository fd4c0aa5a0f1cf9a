using System.Text.Json;
using RedisLocking.Configuration;
using RedisLocking.Core.Optimistic;
using StackExchange.Redis;

namespace RedisLocking.Optimistic;

/// <summary>Options of a <see cref="RedisVersionedStore"/>. They are checked when the application starts, and an error names the invalid option.</summary>
public sealed class RedisStoreOptions : IRedisOptions
{
    /// <summary>
    /// The Redis server, in the form of <see cref="RedisLockOptions.ConnectionString"/>: one server, Sentinels with
    /// <c>serviceName=…</c>, or some nodes of a Cluster.
    /// </summary>
    /// <value>
    /// Default: null, which uses the <c>IConnectionMultiplexer</c> that the application registered, or else
    /// <c>ConnectionStrings:Redis</c> in its configuration.
    /// </value>
    public string? ConnectionString { get; set; }

    /// <inheritdoc cref="RedisLockOptions.PasswordFile"/>
    public string? PasswordFile { get; set; }

    /// <summary>
    /// Configures each client that the store creates, as <see cref="RedisLockOptions.ConfigureClient"/> does. While there is
    /// no client, calls throw <see cref="StoreUnavailableException"/>.
    /// </summary>
    /// <value>Default: null. It has no effect on a connection that is passed in.</value>
    public Func<ConfigurationOptions, CancellationToken, Task>? ConfigureClient { get; set; }

    /// <summary>The prefix of every key: the entry <c>settings</c> has the key <c>store:{settings}</c>.</summary>
    /// <value>1 to 128 characters without braces and control characters. It must differ from the prefix of the locks. Default: <c>store</c>.</value>
    public string KeyPrefix { get; set; } = "store";

    /// <summary>
    /// Puts all entries into one hash slot of a Redis Cluster, so that a transaction can use any of them. One server then
    /// does all of the work. Without a partition, the slot of an entry depends on the first pair of braces in its key, or
    /// else on the whole key. All processes must use the same value.
    /// </summary>
    /// <value>1 to 128 characters without braces and control characters. Default: null, no partition.</value>
    public string? Partition { get; set; }

    /// <summary>
    /// How long an operation may take, including reconnecting and repeated attempts. After that,
    /// <see cref="StoreUnavailableException"/> is thrown.
    /// </summary>
    /// <value>10 ms to 1 min. Default: 2 s. The client's own timeouts have no effect.</value>
    public TimeSpan OperationDeadline { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How values are converted to JSON and back. To add a source-generated context:
    /// <c>SerializerOptions.TypeInfoResolverChain.Insert(0, MyContext.Default)</c>.
    /// </summary>
    /// <value>Default: the web defaults of ASP.NET Core, with camel case.</value>
    public JsonSerializerOptions SerializerOptions { get; } = JsonSettings.CreateDefault();

    /// <inheritdoc cref="IRedisOptions.SettingWarnings"/>
    internal IReadOnlyList<string> SettingWarnings { get; set; } = [];

    IReadOnlyList<string> IRedisOptions.SettingWarnings => SettingWarnings;

    IReadOnlyList<string> IRedisOptions.ConnectionStrings => ConnectionString is null ? [] : [ConnectionString];

    Func<string, RedisLogin?>? IRedisOptions.FindReloadedLogin { get; set; }

    internal ClientCredentials Credentials => new(PasswordFile, ConfigureClient, ((IRedisOptions)this).FindReloadedLogin);
}
