using System.Security.Cryptography;
using RedisLocking.Optimistic;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Cli.Doctor;

/// <summary>
/// Creates the lock providers and the versioned store that <c>redislock doctor</c> tests, under temporary key prefixes. Each check registers the names
/// that it uses, so that the cleanup can find their keys even if the server doesn't allow SCAN.
/// </summary>
internal sealed class Sandbox : IAsyncDisposable
{
    /// <summary>The partition of the versioned store. In Redis Cluster, the store's history feature requires a partition.</summary>
    public const string Partition = "doctor";

    // These must match the keys that the Lua scripts derive from the key of a fencing token counter and from the key of a revision counter.
    private static readonly string[] CounterSuffixes = ["", ":member", ":held-off", ":promotion"];
    private static readonly string[] RevisionSuffixes = ["", ":index", ":history", ":changes", ":ends", ":leases", ":checked"];

    private readonly RedisLockOptions _options;
    private readonly HashSet<string> _knownKeys = new(StringComparer.Ordinal);
    private readonly List<IAsyncDisposable> _resources = [];
    private RedisLockProvider? _firstProvider;
    private RedisLockProvider? _secondProvider;
    private RedisVersionedStore? _store;

    public Sandbox(RedisLockOptions options, string storePrefix, TimeProvider clock)
    {
        var runId = RandomNumberGenerator.GetHexString(8, lowercase: true);
        LockArea = KeyArea.ForLocks(options.KeyPrefix, runId);
        StoreArea = KeyArea.ForStore(storePrefix, runId);
        Keys = new KeySpace(LockArea.Prefix);
        Clock = clock;
        _options = options.Clone();
        _options.KeyPrefix = LockArea.Prefix;

        // A check must report a failed operation immediately, instead of waiting for Redis to recover.
        _options.MaxOutage = TimeSpan.Zero;
    }

    public KeyArea LockArea { get; }

    public KeyArea StoreArea { get; }

    public KeySpace Keys { get; }

    public TimeProvider Clock { get; }

    /// <summary>Gets the timeout of one operation.</summary>
    public TimeSpan Timeout => _options.OperationDeadline;

    /// <summary>Gets the time limit for a check or for the cleanup. Scans take longer on a server with more keys.</summary>
    public TimeSpan CheckTimeout => 5 * Timeout;

    /// <summary>Gets the keys that the checks might have written so far. Keys with random names aren't included, but all of them have a TTL.</summary>
    public IReadOnlyCollection<string> KnownKeys => _knownKeys;

    /// <summary>Gets the provider that simulates the first process.</summary>
    public RedisLockProvider FirstProvider => _firstProvider ??= CreateProvider(_ => { });

    /// <summary>Gets a provider with separate connections, which simulates a second process.</summary>
    public RedisLockProvider SecondProvider => _secondProvider ??= CreateProvider(_ => { });

    public IVersionedStore Store => _store ??= CreateStore();

    public RedisLockProvider CreateProvider(Action<RedisLockOptions> configure)
    {
        var options = _options.Clone();
        configure(options);

        // With RestartHoldOff, a hash slot that might have lost its locks rejects acquisitions for a while. By default, the provider extends this hold-off to
        // all other slots, which would write a key to every slot of the user's Redis Cluster.
        return Track(new RedisLockProvider(options, Clock) { SpreadsHoldOff = false });
    }

    /// <summary>Adds the keys of a lock to <see cref="KnownKeys"/>, and returns the name of the lock.</summary>
    public LockName RegisterLock(string name)
    {
        var keys = Keys.ForLock(name);
        string[] counters = [Keys.GetCounter(name, isCluster: false)!, Keys.GetCounter(name, isCluster: true)!, Keys.GetLockCounter(name)!];
        string[] acks = [Keys.GetAcksKey(tag: null)!, Keys.GetAcksKey(HashSlot.GetTag(KeySpace.GetSlot(name)))!, Keys.GetAcksKey(name)!];
        _knownKeys.UnionWith([keys.Lock, keys.Queue, keys.Leader, keys.Response!, Keys.WaitsKey!, .. acks]);
        _knownKeys.UnionWith(counters.SelectMany(counter => CounterSuffixes.Select(suffix => counter + suffix)));
        return name;
    }

    /// <summary>Registers a lock that is stored on the given primary, and returns its name.</summary>
    public LockName RegisterLockOn(Node primary) => RegisterLock(GetHashTag(primary));

    /// <summary>Adds the keys of a store entry to <see cref="KnownKeys"/>, and returns <paramref name="key"/>.</summary>
    public string RegisterEntry(string key)
    {
        var entry = $"{StoreArea.Prefix}:{{{Partition}}}:{key}";
        _knownKeys.UnionWith([entry, .. GetRevisionKeys().Select(revision => $"{revision}:of:{entry}")]);
        return key;
    }

    /// <summary>Adds the key of a sequence to <see cref="KnownKeys"/>, and returns <paramref name="name"/>.</summary>
    public string RegisterSequence(string name)
    {
        _knownKeys.Add($"{StoreArea.Prefix}:sequence:{{{name}}}");
        return name;
    }

    /// <summary>Registers and returns a key on the given primary that no feature uses.</summary>
    public RedisKey RegisterScratchKey(KeyArea area, Node primary)
    {
        var key = $"{area.Prefix}:scratch:{{{GetHashTag(primary)}}}";
        _knownKeys.Add(key);
        return key;
    }

    /// <summary>Closes all providers and the store, so that nothing more is written.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_resources.Select(resource => resource.DisposeAsync().AsTask()));
        _resources.Clear();
    }

    private RedisVersionedStore CreateStore()
    {
        _knownKeys.UnionWith(GetRevisionKeys().SelectMany(revision => RevisionSuffixes.Select(suffix => revision + suffix)));
        var options = new RedisStoreOptions
        {
            ConnectionString = _options.ConnectionString,
            PasswordFile = _options.PasswordFile,
            KeyPrefix = StoreArea.Prefix,
            Partition = Partition,
            OperationDeadline = Timeout,
        };

        // The Native AOT build has no reflection-based JSON serialization. The checks store only integers, which this context supports.
        options.SerializerOptions.TypeInfoResolver = DiagnosisJson.Default;
        return Track(new RedisVersionedStore(options, Clock));
    }

    private string[] GetRevisionKeys() =>
    [
        $"{StoreArea.Prefix}:revision",
        $"{StoreArea.Prefix}:revision:{{{HashSlot.GetTag(KeySpace.GetSlot(Partition))}}}",
        $"{StoreArea.Prefix}:revision:{{{Partition}}}",
    ];

    private T Track<T>(T resource)
        where T : IAsyncDisposable
    {
        _resources.Add(resource);
        return resource;
    }

    // Returns a hash tag that places a key on the given primary. Outside Redis Cluster, a primary has no slot, so any tag works.
    private static string GetHashTag(Node primary) => primary.Slot is { } slot ? HashSlot.GetTag(slot) : "0";
}
