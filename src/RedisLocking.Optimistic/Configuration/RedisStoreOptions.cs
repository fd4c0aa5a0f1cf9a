using System.Text.Json;
using RedisLocking.Configuration;
using RedisLocking.Core.Optimistic;
using StackExchange.Redis;

namespace RedisLocking.Optimistic;

/// <summary>
/// Provides options for a <see cref="RedisVersionedStore"/>. The options are validated at startup, and each error message identifies the invalid option.
/// </summary>
public sealed class RedisStoreOptions : IRedisOptions
{
    /// <summary>
    /// Gets or sets the Redis server, in the format of <see cref="RedisLockOptions.ConnectionString"/>: a single server, Sentinels with
    /// <c>serviceName=…</c>, or some nodes of a Redis Cluster.
    /// </summary>
    /// <value>
    /// The default is null, which uses the <c>IConnectionMultiplexer</c> that the application registered, or else
    /// <c>ConnectionStrings:Redis</c> from its configuration.
    /// </value>
    public string? ConnectionString { get; set; }

    /// <inheritdoc cref="RedisLockOptions.PasswordFile"/>
    public string? PasswordFile { get; set; }

    /// <summary>
    /// Gets or sets a callback that configures each client that the store creates, like <see cref="RedisLockOptions.ConfigureClient"/>. While
    /// there is no client, operations throw <see cref="StoreUnavailableException"/>.
    /// </summary>
    /// <value>The default is null. It has no effect on a connection that is passed in.</value>
    public Func<ConfigurationOptions, CancellationToken, Task>? ConfigureClient { get; set; }

    /// <summary>Gets or sets the prefix of every key. For example, the entry <c>settings</c> has the key <c>store:{settings}</c>.</summary>
    /// <value>From 1 to 128 characters, without braces or control characters. It must differ from the lock prefix. The default is <c>store</c>.</value>
    public string KeyPrefix { get; set; } = "store";

    /// <summary>
    /// Gets or sets a name that puts all entries into one hash slot of a Redis Cluster, so that a transaction can use any of them. One server then handles
    /// all operations. Without a partition, an entry's slot depends on the first pair of braces in its key, or else on the whole key.
    /// </summary>
    /// <value>
    /// From 1 to 128 characters, without braces or control characters. The default is null, which means no partition. All processes must use the same value.
    /// </value>
    public string? Partition { get; set; }

    /// <summary>
    /// Gets or sets the timeout of an operation, including reconnects and retries. When it elapses,
    /// <see cref="StoreUnavailableException"/> is thrown.
    /// </summary>
    /// <value>From 10 ms to 1 minute. The default is 2 s. The client's own timeouts have no effect.</value>
    public TimeSpan OperationDeadline { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Gets the options for serializing values as JSON. To add a source-generated context, call
    /// <c>SerializerOptions.TypeInfoResolverChain.Insert(0, MyContext.Default)</c>.
    /// </summary>
    /// <value>By default, the ASP.NET Core web defaults, which use camel case.</value>
    public JsonSerializerOptions SerializerOptions { get; } = JsonSettings.CreateDefault();

    /// <inheritdoc cref="IRedisOptions.SettingErrors"/>
    internal IReadOnlyList<string> SettingErrors { get; set; } = [];

    IReadOnlyList<string> IRedisOptions.SettingErrors => SettingErrors;

    /// <inheritdoc cref="IRedisOptions.SettingWarnings"/>
    internal IReadOnlyList<string> SettingWarnings { get; set; } = [];

    IReadOnlyList<string> IRedisOptions.SettingWarnings => SettingWarnings;

    IReadOnlyList<string> IRedisOptions.ConnectionStrings => ConnectionString is null ? [] : [ConnectionString];

    Func<string, RedisLogin?>? IRedisOptions.FindReloadedLogin { get; set; }

    internal ClientCredentials Credentials => new(PasswordFile, ConfigureClient, ((IRedisOptions)this).FindReloadedLogin);
}
