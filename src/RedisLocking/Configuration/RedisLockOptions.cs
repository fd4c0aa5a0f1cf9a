using RedisLocking.Configuration;
using StackExchange.Redis;

namespace RedisLocking;

/// <summary>Options for locks in Redis. They are checked when the application starts, and an error names the invalid option.</summary>
public sealed class RedisLockOptions : IRedisOptions
{
    /// <summary>
    /// The Redis server, as a connection string of StackExchange.Redis (<c>host:6379,password=…,ssl=true</c>) or as a URL
    /// (<c>redis://user:password@host:6379/0</c>, or <c>rediss://…</c> with TLS). With <c>serviceName=…</c>, the servers
    /// are Sentinels: <c>sentinel1:26379,sentinel2:26379,serviceName=mymaster</c>. The provider then follows the primary
    /// that they name, and uses the same password and TLS settings for both. For a Cluster, list some of its nodes.
    /// </summary>
    /// <value>
    /// Default: null, which uses the <c>IConnectionMultiplexer</c> that the application registered, or else
    /// <c>ConnectionStrings:Redis</c> in its configuration. If a connection is passed in, only <see cref="ReplicaAcks"/>
    /// uses this string.
    /// </value>
    public string? ConnectionString { get; set; }

    /// <summary>
    /// A file that contains the Redis password, on one line. It is read again for each new client, and a client whose login
    /// is refused is replaced, so the password can change while the application runs. It overrides a password in the
    /// connection string.
    /// </summary>
    /// <value>The path of a file that exists at the start. Default: null. It has no effect on a connection that is passed in.</value>
    public string? PasswordFile { get; set; }

    /// <summary>
    /// Configures each client that the provider creates, after the connection string and <see cref="PasswordFile"/> were
    /// applied. Use it for access tokens and certificates. A client whose login is refused is replaced, and the callback
    /// runs again for the new one: during an outage about once a second. Several calls can run at the same time. A call that
    /// throws, or takes longer than <c>connectTimeout</c> (5 s unless the connection string sets it), is repeated later,
    /// and locks throw <see cref="LockUnavailableException"/> while there is no client.
    /// </summary>
    /// <value>
    /// Default: null. The callback must not change the servers or the database. It has no effect on a connection that is
    /// passed in.
    /// </value>
    public Func<ConfigurationOptions, CancellationToken, Task>? ConfigureClient { get; set; }

    /// <summary>
    /// The prefix of every key: the lock <c>order:42</c> has the key <c>locks:{order:42}</c>. Applications that share a
    /// server but not their locks need different prefixes.
    /// </summary>
    /// <value>1 to 128 characters without braces and control characters. Default: <c>locks</c>.</value>
    public string KeyPrefix { get; set; } = "locks";

    /// <summary>How long a lock outlives a crashed holder. A running holder renews it every third of this time, so the work may take longer.</summary>
    /// <value>100 ms to 24 h. Default: 30 s. Ignored for locks with their own <see cref="LeaseOptions.Ttl"/>.</value>
    public TimeSpan Ttl { get; set; } = LeaseOptions.DefaultTtl;

    /// <summary>How long a lease is renewed if its holder does not release it. After that the lease is lost.</summary>
    /// <value>100 ms or more. Default: null, which means no limit. Ignored for locks with their own <see cref="LeaseOptions.MaxHold"/>.</value>
    public TimeSpan? MaxHold { get; set; }

    /// <summary>
    /// Whether disposing a lease sends the release without waiting for the answer, which saves a round trip. Another process may then
    /// find the lock held for a moment longer. This provider never does, and closing it waits for the open releases.
    /// </summary>
    /// <value>Default: false. Ignored for locks with their own <see cref="LeaseOptions.ReleaseInBackground"/>.</value>
    /// <remarks>A loss that only the answer reveals, such as a deleted key, is logged as a warning. <c>RunAsync</c> does not throw for it.</remarks>
    public bool ReleaseInBackground { get; set; }

    /// <summary>
    /// How long one call to Redis may take, including reconnecting. After that, <see cref="LockUnavailableException"/> is thrown, unless the caller
    /// still waits (<see cref="MaxOutage"/>).
    /// </summary>
    /// <value>10 ms to 1 min. Default: 2 s. If you pass in your own connection, its <c>AsyncTimeout</c> must be longer than this.</value>
    public TimeSpan OperationDeadline { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a caller with a wait goes on waiting after an operation has failed, while Redis does not answer. After that, or at
    /// the end of its wait, it gets <see cref="LockUnavailableException"/>.
    /// </summary>
    /// <value>0 (the first failed operation ends the wait) or more. Default: 15 s. Ignored until the provider has been connected once.</value>
    public TimeSpan MaxOutage { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long a lock may pass from waiter to waiter inside this process, without a round trip, while another process
    /// waits for it. After this time, a waiting process gets its turn, unless <see cref="MaxTurn"/> allows more. The time is measured from
    /// when the last request that confirmed the lock was sent. If a round trip takes longer than this, each waiter needs a round trip.
    /// </summary>
    /// <value>0 (strict order between processes) to 10 s. Default: 2 ms.</value>
    public TimeSpan LocalPassBudget { get; set => (field, IsBudgetChosen) = (value, true); } = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// How long this process may keep a lock to serve the callers that were waiting when it got the lock, while another process waits. It
    /// does so for at most 16 round trips, and Redis still confirms the lock within each <see cref="LocalPassBudget"/>. This makes a busy lock
    /// faster if its work takes about as long as a round trip.
    /// </summary>
    /// <value>
    /// 0 to 10 s. Default: null, which means 25 ms with <c>AddRedisLocks</c> unless <see cref="LocalPassBudget"/> is set, and otherwise 0.
    /// Ignored if <see cref="LocalPassBudget"/> is 0.
    /// </value>
    public TimeSpan? MaxTurn { get; set; }

    /// <summary>How deadlocks are found and prevented.</summary>
    /// <value>By default, a caller that holds locks searches for a deadlock after it has waited for 1 s.</value>
    public DeadlockOptions Deadlocks { get; set; } = new();

    /// <summary>
    /// Whether to help developers find mistakes with locks. <see cref="LockHeldByFlowException"/> then says where the
    /// lock was taken and where it was requested again. If two async flows take the same two locks in opposite orders,
    /// one warning is logged, because they could deadlock. This option reads the call stack for every lock. When it is
    /// off, it costs nothing.
    /// </summary>
    /// <value>Default: null. This turns it on if the host's environment is Development and the provider was registered in its services.</value>
    public bool? DevelopmentHelp { get; set; }

    /// <summary>
    /// The number of replicas that must acknowledge each grant within 50 ms. With fewer, the lock is released and the
    /// call throws <see cref="LockUnavailableException"/>, which says how many did. An acknowledged grant survives a
    /// failover to one of these replicas. This option needs a second connection, and one more round trip, which
    /// concurrent grants share.
    /// </summary>
    /// <value>
    /// 0 to 8. Default: 0, which waits for no replica. Requires <see cref="ConnectionString"/>, even if a connection is
    /// passed in, and permission to use <c>WAIT</c>. It cannot be combined with <see cref="Quorum"/>.
    /// </value>
    public int ReplicaAcks { get; set; }

    /// <summary>
    /// Independent servers, each in the form of <see cref="ConnectionString"/>. A majority of them must grant each lock.
    /// They must not replicate each other.
    /// </summary>
    /// <value>3, 5, 7 or 9 servers. Default: none, which keeps locks on one Redis.</value>
    public IList<string> Quorum { get; set; } = [];

    /// <summary>
    /// How long a server grants no locks after it was started, emptied or promoted. The time starts when a process first
    /// uses the server. It protects locks that the server no longer knows but whose holders still rely on them. No lock
    /// or handle may have a longer TTL, and all processes that share the servers must use the same value. An unused
    /// server waits too, unless you call <see cref="RedisLockProvider.InitializeAsync"/> or
    /// <see cref="RedisQuorumLockProvider.InitializeAsync"/>.
    /// </summary>
    /// <value>
    /// 1 s to 24 h, or 100 ms to 24 h with <see cref="Quorum"/>. Default: null, which means 1 min with
    /// <see cref="Quorum"/>, and otherwise no waiting time.
    /// </value>
    public TimeSpan? RestartHoldOff { get; set; }

    /// <summary>How long replicas may take to acknowledge a grant. Tests set it so that they do not depend on the speed of a machine.</summary>
    internal TimeSpan ReplicaTimeout { get; set; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Whether the user has set <see cref="LocalPassBudget"/>, and so may rely on it as the length of a turn.</summary>
    internal bool IsBudgetChosen { get; set; }

    /// <summary>What applies if neither <see cref="MaxTurn"/> nor <see cref="LocalPassBudget"/> is set.</summary>
    internal TimeSpan DefaultMaxTurn { get; set; }

    internal TimeSpan EffectiveMaxTurn => LocalPassBudget == TimeSpan.Zero ? TimeSpan.Zero : MaxTurn ?? (IsBudgetChosen ? TimeSpan.Zero : DefaultMaxTurn);

    /// <inheritdoc cref="IRedisOptions.SettingWarnings"/>
    internal IReadOnlyList<string> SettingWarnings { get; set; } = [];

    IReadOnlyList<string> IRedisOptions.SettingWarnings => SettingWarnings;

    IReadOnlyList<string> IRedisOptions.ConnectionStrings => ConnectionString is null ? [.. Quorum] : [ConnectionString];

    Func<string, RedisLogin?>? IRedisOptions.FindReloadedLogin { get; set; }

    internal ClientCredentials Credentials => new(PasswordFile, ConfigureClient, ((IRedisOptions)this).FindReloadedLogin);

    internal TimeSpan HoldOff => RestartHoldOff ?? TimeSpan.FromMinutes(1);

    internal bool HoldsOff => Quorum is { Count: > 0 } || RestartHoldOff is not null;

    internal RedisLockOptions Clone() => (RedisLockOptions)MemberwiseClone();
}
