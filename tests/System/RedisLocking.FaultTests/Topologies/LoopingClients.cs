using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Topologies;

/// <summary>
/// Repeatedly acquires and releases a few contended locks and some uncontended locks during failovers. If a release wasn't replicated, the lock
/// remains held on the new primary until its TTL expires.
/// </summary>
internal sealed class LoopingClients : IAsyncDisposable
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<FencingToken>> _tokens = [];
    private readonly Task _running;
    private int _grants;

    public LoopingClients(IReadOnlyList<RedisLockProvider> providers, IReadOnlyList<string> names)
    {
        foreach (var name in names)
            _tokens.Add(name, []);

        // The loop without a name uses a new, uncontended lock in each iteration.
        _running = Task.WhenAll(providers.SelectMany(locks => names.Append(null).Select(name => Task.Run(() => LoopAsync(locks, name)))));
    }

    /// <summary>Gets the number of acquisitions so far.</summary>
    public int Grants
    {
        get
        {
            lock (_gate)
                return _grants;
        }
    }

    /// <summary>Gets the number of calls that threw <see cref="LockUnavailableException"/>.</summary>
    public int Unavailable { get; private set; }

    /// <summary>Stops the clients after their current calls. Fails if a call threw an unexpected exception.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running.WithTestTimeout();
    }

    /// <summary>Fails if the fencing tokens of a lock didn't increase. The clients must be stopped.</summary>
    public void AssertTokensIncreased()
    {
        foreach (var (name, tokens) in _tokens)
            tokens.Zip(tokens.Skip(1)).ShouldAllBe(pair => pair.First < pair.Second, $"the tokens of {name} increase in acquisition order");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task LoopAsync(RedisLockProvider locks, string? name)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var lease = await locks.Mutex(name ?? $"{Guid.NewGuid()}").TryAcquireAsync(Wait);
                if (lease is null)
                    continue;
                lock (_gate)
                {
                    _grants++;
                    if (name is not null)
                        _tokens[name].Add(lease.FencingToken);
                }

                await Task.Delay(HoldTime);
                await lease.ReleaseAsync();
            }
            catch (LockUnavailableException)
            {
                lock (_gate)
                    Unavailable++;
            }
        }
    }
}
