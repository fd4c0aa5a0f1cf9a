using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Medallion.Threading;
using RedisLocking.Optimistic;

namespace RedisLocking.TestWorker.Replies;

/// <summary>Starts calls to a new provider and a new store with the default settings, and records their outcomes by lock name or key.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The provider and the store are used until the process exits.")]
internal sealed class Calls
{
    // This exceeds the number of log entries that can wait for the thread pool (TelemetryQueue.Capacity).
    private const int ManyLockCount = 11_000;

    // Together, these responses are larger than the socket buffers of a connection.
    private const int LargeResponseCount = 60;
    private const int LargeResponseBytes = 250_000;

    private static readonly LeaseOptions ShortMaxHold = new() { MaxHold = TimeSpan.FromSeconds(3) };

    private readonly RedisLockProvider _locks;
    private readonly IVersionedStore _store;
    private readonly ApplicationCodeMonitor _application;
    private readonly Dictionary<string, Task<string>> _outcomes = [];
    private readonly ConcurrentDictionary<string, ILockLease> _leases = new();
    private readonly ConcurrentDictionary<string, LeaseHandle> _handles = new();

    public Calls(string redis, TimeProvider time, ApplicationCodeMonitor application)
    {
        _locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis, ConfigureClient = LockClients.ConfigureAsync }, time, application);
        _store = new RedisVersionedStore(new RedisStoreOptions { ConnectionString = redis, ConfigureClient = StoreClients.ConfigureAsync }, time, application);
        _application = application;
    }

    public ClientRecorder LockClients { get; } = new();

    public ClientRecorder StoreClients { get; } = new();

    public void Start(string call, string name, TimeSpan wait) => _outcomes[name] = GetOutcomeAsync(call, name, wait);

    public string WaitForOutcome(string name) => _outcomes[name].GetAwaiter().GetResult();

    public bool IsLost(string name) => _leases[name].Lost.IsCancellationRequested;

    public string TryAcquireSynchronously(string name)
    {
        try
        {
            using var handle = new DistributedSynchronizationProvider(_locks).TryAcquireLock(name);
            return handle is null ? "conflict" : "ok";
        }
        catch (LockUnavailableException)
        {
            return nameof(LockUnavailableException);
        }
    }

    private static IEnumerable<string> GetNames(string prefix, int count) => Enumerable.Range(0, count).Select(index => $"{prefix}:{index}");

    private async Task<string> GetOutcomeAsync(string call, string name, TimeSpan wait)
    {
        try
        {
            var hasSucceeded = await CallAsync(call, name, wait);
            return hasSucceeded ? "ok" : "conflict";
        }
        catch (Exception error)
        {
            return $"{error.GetType().Name}: {error.Message}";
        }
        finally
        {
            _application.CheckThread($"the caller of {call}");
        }
    }

    private async Task<bool> CallAsync(string call, string name, TimeSpan wait) => call switch
    {
        "mutex" => await AcquireAsync(_locks.Mutex(name), name, wait),
        "max-hold" => await AcquireAsync(_locks.Mutex(name, ShortMaxHold), name, wait),
        "permit" => await AcquireAsync(_locks.Semaphore(name, 1), name, wait),
        "read-lock" => await AcquireAsync(_locks.ReadLock(name), name, wait),
        "write-lock" => await AcquireAsync(_locks.WriteLock(name), name, wait),
        "downgrade" => await KeepAsync(name, ((IReadWriteLease)_leases[name]).DowngradeAsync()),
        "multiple-locks" => await AcquireAsync(_locks.AllOf(name, $"{name}:second"), name, wait),
        "release" => await ReleaseAsync(name),
        "detached" => await AcquireDetachedAsync(name),
        "detach" => await _leases[name].DetachAsync() is not null,
        "check-detached" => await _locks.Attach(_handles[name]).CheckAsync() is not null,
        "renew-detached" => await _locks.Attach(_handles[name]).RenewAsync(),
        "hold-detached" => await KeepAsync(name, _locks.Attach(_handles[name]).HoldAsync()),
        "dispose" => await DisposeProviderAsync(),
        "session" => await _locks.OpenSessionAsync() is not null,
        "leader" => await _locks.Election(name).GetLeaderAsync() is null,
        "store-read" => await _store.GetAsync<int>(name) is null,
        "store-write" => await WriteAsync(name),
        "many-mutexes" => await AllAsync(GetNames(name, ManyLockCount), each => AcquireAsync(_locks.Mutex(each), each, wait)),
        "many-releases" => await AllAsync(GetNames(name, ManyLockCount), ReleaseAsync),
        "large-responses" => await AllAsync(GetNames(name, LargeResponseCount), StoreLargeResponseAsync),
        _ => throw new InvalidOperationException($"'{call}' is not a valid call."),
    };

    private static async Task<bool> AllAsync(IEnumerable<string> names, Func<string, Task<bool>> call)
    {
        var results = await Task.WhenAll(names.Select(call));
        return !results.Contains(false);
    }

    private async Task<bool> AcquireAsync(IDistributedLock target, string name, TimeSpan wait)
    {
        var lease = await target.TryAcquireAsync(wait);
        if (lease is null)
            return false;

        Keep(name, lease);
        return true;
    }

    private async Task<bool> KeepAsync(string name, ValueTask<ILockLease> pendingLease)
    {
        Keep(name, await pendingLease);
        return true;
    }

    private void Keep(string name, ILockLease lease)
    {
        lease.ThrowIfLost();
        _leases[name] = lease;
    }

    private async Task<bool> AcquireDetachedAsync(string name)
    {
        if (await _locks.Mutex(name).TryAcquireDetachedAsync(TimeSpan.Zero) is not { } handle)
            return false;

        _handles[name] = handle;
        return true;
    }

    private async Task<bool> DisposeProviderAsync()
    {
        await _locks.DisposeAsync();
        return true;
    }

    private Task<bool> ReleaseAsync(string name) => _leases[name].ReleaseAsync().AsTask();

    private async Task<bool> WriteAsync(string key)
    {
        await _store.PutAsync(key, 1);
        return true;
    }

    private Task<bool> StoreLargeResponseAsync(string name)
    {
        var response = new AnswerToKeep(name, new FencingToken(1), new byte[1], new byte[LargeResponseBytes], TimeSpan.FromHours(1));
        return _locks.Answers.KeepAsync(response).AsTask();
    }
}
