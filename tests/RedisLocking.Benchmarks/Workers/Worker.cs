using System.Diagnostics;
using System.Runtime;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Benchmarks.Baselines;
using RedisLocking.Benchmarks.Carts;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Registrations;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Holds the state of a worker process and handles its requests.</summary>
internal sealed class Worker : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly WatchWork _watch = new();
    private readonly Dictionary<CartSetup, CartShop> _shops = [];
    private readonly List<RegistrationApp> _instances = [];
    private RedisClient? _redis;
    private ILockProvider? _locks;
    private RawLock? _raw;
    private ParticipantSet? _participants;
    private IdleWork? _idle;
    private string _keyPrefix = "";
    private IAsyncDisposable? _held;

    private RedisClient Redis => _redis ?? throw new InvalidOperationException("The first request must be a ConnectRequest.");

    public Task<WorkerReply> HandleAsync(WorkerRequest request, CancellationToken cancellationToken) => request switch
    {
        ConnectRequest connect => ConnectAsync(connect),
        AcquireRequest acquire => AcquireAsync(acquire, cancellationToken),
        ReleaseRequest release => ReleaseAsync(release.After, cancellationToken),
        PingRequest ping => PingAsync(ping.After, cancellationToken),
        CompilationTimeRequest => Task.FromResult<WorkerReply>(new NumberReply(JitInfo.GetCompilationTime().TotalSeconds)),
        CpuTimeRequest => Task.FromResult<WorkerReply>(new NumberReply(Environment.CpuUsage.TotalTime.TotalMicroseconds)),
        StartInstanceRequest start => StartInstanceAsync(start),
        ContendRequest contend => new ContendWork(_participants!, contend).RunAsync(cancellationToken),
        ArrivalsRequest arrivals => new ArrivalsWork(_participants!.Get(arrivals.Participant), arrivals).RunAsync(cancellationToken),
        StartShopRequest start => StartShopAsync(start.Setup),
        CartsRequest carts => new CartWork(_shops[carts.Setup], carts).RunAsync(cancellationToken),
        StartWaitersRequest start => StartWaitersAsync(start, cancellationToken),
        HeapGrowthRequest => Task.FromResult(_idle!.MeasureHeapGrowth()),
        FreeLocksRequest free => _idle!.MeasureFreeLocksAsync(free.Length, cancellationToken),
        ServeWaitersRequest => _idle!.ServeAsync(cancellationToken),
        HoldRequest hold => HoldAsync(hold, cancellationToken),
        WatchStoreRequest watch => Task.FromResult(_watch.Start(Redis, watch, cancellationToken)),
        WatchEtcdRequest watch => _watch.StartAsync(watch, cancellationToken),
        NextChangeRequest => _watch.NextAsync(cancellationToken),
        DeadlockRequest deadlock => new DeadlockWork(Redis, _keyPrefix, deadlock).RunAsync(cancellationToken),
        _ => throw new InvalidDataException($"{request} is not a supported request."),
    };

    public async ValueTask DisposeAsync()
    {
        await _watch.Completion;
        await DisconnectAsync();
    }

    private async Task DisconnectAsync()
    {
        if (_held is not null)
            await _held.DisposeAsync();
        _held = null;
        foreach (var shop in _shops.Values)
            await shop.DisposeAsync();
        _shops.Clear();
        foreach (var instance in _instances)
            await instance.DisposeAsync();
        _instances.Clear();
        if (_participants is not null)
            await _participants.DisposeAsync();
        if (_locks is IAsyncDisposable locks)
            await locks.DisposeAsync();
        if (_redis is not null)
            await _redis.DisposeAsync();
    }

    private async Task<WorkerReply> ConnectAsync(ConnectRequest request)
    {
        await DisconnectAsync();
        _keyPrefix = request.KeyPrefix;
        _redis = await RedisClient.OpenAsync(request.Endpoint);
        _raw = await RawLock.LoadAsync(_redis);
        _locks = request.Quorum is { } servers ? FiveServers.CreateProvider(servers) : _redis.CreateProvider(request.KeyPrefix);
        _participants = await ParticipantSet.OpenAsync(_redis, _locks, request.KeyPrefix);
        return new DoneReply();
    }

    private async Task<WorkerReply> StartShopAsync(CartSetup setup)
    {
        if (!_shops.ContainsKey(setup))
            _shops[setup] = await CartShop.StartAsync(Redis, _keyPrefix, setup);
        return new DoneReply();
    }

    private async Task<WorkerReply> StartInstanceAsync(StartInstanceRequest request)
    {
        var instance = await RegistrationApp.StartAsync(request.Guard, options => options.UseNpgsql(request.ConnectionString), Redis, _keyPrefix);
        _instances.Add(instance);
        return new InstanceReply(instance.Address);
    }

    // Only this request counts timers, because a provider with an injected clock doesn't use its timer thread.
    private async Task<WorkerReply> HoldAsync(HoldRequest request, CancellationToken cancellationToken)
    {
        var time = new CountingTime();
        await using var locks = Redis.CreateDirectProvider(_keyPrefix, time);
        return await new HoldWork(Redis, locks, _raw!, _keyPrefix, time).RunAsync(request, cancellationToken);
    }

    private Task<WorkerReply> StartWaitersAsync(StartWaitersRequest request, CancellationToken cancellationToken)
    {
        _idle = new IdleWork(_locks!);
        return _idle.StartAsync(request, cancellationToken);
    }

    private async Task<WorkerReply> AcquireAsync(AcquireRequest request, CancellationToken cancellationToken)
    {
        var requestedAt = Stopwatch.GetTimestamp();
        _held = await _participants!.Get(request.Participant).AcquireAsync(request.Name, cancellationToken);
        return new AcquiredReply(requestedAt, Stopwatch.GetTimestamp());
    }

    private async Task<WorkerReply> ReleaseAsync(TimeSpan after, CancellationToken cancellationToken)
    {
        await Task.Delay(after, cancellationToken);
        var calledAt = Stopwatch.GetTimestamp();
        await _held!.DisposeAsync();
        _held = null;
        return new ReleasedReply(calledAt);
    }

    private async Task<WorkerReply> PingAsync(TimeSpan after, CancellationToken cancellationToken)
    {
        await Task.Delay(after, cancellationToken);
        var sentAt = Stopwatch.GetTimestamp();
        await Redis.Database.PingAsync();
        return new PingReply(Stopwatch.GetTimestamp() - sentAt);
    }
}
