using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Optimistic;
using RedisLocking.Outage.Tests.Faults;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Oracle;

/// <summary>Runs an operation once, in a new application with separate keys, and with at most one fault.</summary>
internal sealed class Trial : IAsyncDisposable
{
    // This is shorter than the rest of the default TTL after an outage, so that an expiration isn't mistaken for a release.
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(18);

    private readonly string _keyPrefix = Guid.NewGuid().ToString("N");
    private readonly HttpClient _http = new();
    private readonly RedisServer _redis;
    private readonly TestedOperation _operation;
    private readonly (RedisCall Call, Fault Fault)? _plan;
    private readonly FaultyNetwork _network;
    private readonly WebApplication _app;
    private RedisLockProvider? _peer;
    private Exception? _allowedFailure;
    private bool _hasRecovered;

    public Trial(RedisServer redis, TestedOperation operation, (RedisCall Call, Fault Fault)? plan, bool usesDefaults)
    {
        _redis = redis;
        _operation = operation;
        _plan = plan;
        _network = new FaultyNetwork(redis);

        // An outage must outlast the operation deadline, so only the other trials can have a longer one.
        var settings = new TrialSettings(_network.Endpoint, _keyPrefix, HasLongDeadline: !usesDefaults && !IsOutage, HasLongLeases: !usesDefaults);
        _app = operation.UsesService ? Applications.CreateService(settings) : Applications.CreateShop(settings, Transcript);
    }

    public Transcript Transcript { get; } = new();

    public IServiceProvider Services => _app.Services;

    public ILockProvider Locks => Services.GetRequiredService<ILockProvider>();

    public IVersionedStore Store => Services.GetRequiredService<IVersionedStore>();

    /// <summary>Gets a provider that simulates another process, whose connection has no faults.</summary>
    public RedisLockProvider Peer => _peer ??= new RedisLockProvider(
        new RedisLockOptions { ConnectionString = _redis.ConnectionString, KeyPrefix = _keyPrefix, OperationDeadline = TestTimeouts.ServerCall });

    private bool IsOutage => _plan?.Fault is Fault.Silence or Fault.ReadOnly or Fault.Loading;

    public async Task<TrialResult> RunAsync()
    {
        await _app.StartAsync();
        _http.BaseAddress = new Uri(_app.Urls.First());
        await WaitUntilConnectedAsync();
        _network.StartRecording(_plan);
        try
        {
            await _operation.RunAsync(this).WaitAsync(TestTimeouts.LongOperation);
        }
        catch (Exception failure) when (failure == _allowedFailure)
        {
            // The remaining steps depend on the failed one.
        }

        await WaitForRecoveryAsync();
        var isComplete = _allowedFailure is null;
        if (isComplete || !_operation.HasDetachedLease)
            await WaitUntilLocksAreFreeAsync();
        return new TrialResult(Transcript.Lines, _network.StopRecording(), isComplete, WasFaultInjected: _network.FaultCompletion is not null);
    }

    /// <summary>Runs a step and records its result. By default, a number, Boolean, enum or string is recorded, and otherwise whether it's null.</summary>
    public async Task<T> StepAsync<T>(string name, StepKind kind, Func<ValueTask<T>> step, Func<T, string>? describe = null)
    {
        // A step that started during the outage of a previous step could fail, and so hide a wrong result.
        await WaitForRecoveryAsync();
        var workCount = Transcript.WorkCount;
        try
        {
            var result = await step();
            Transcript.Add($"{name}: {(describe ?? Describe)(result)}");
            return result;
        }
        catch (Exception failure) when (IsUnavailable(failure) && MayFail(kind) && Transcript.WorkCount == workCount)
        {
            if (kind is StepKind.Retried)
                return await StepAsync(name, StepKind.Guaranteed, step, describe);

            _allowedFailure = failure;
            throw;
        }
    }

    /// <summary>Sends a request to the application.</summary>
    /// <exception cref="HttpRequestException">The response is a server error.</exception>
    public async ValueTask<(int Status, string Body)> SendAsync(string method, string path, string? json = null, (string Name, string Value)? header = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), path);
        if (json is not null)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        if (header is var (name, value))
            request.Headers.Add(name, value);

        using var response = await _http.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        if (response.StatusCode >= HttpStatusCode.InternalServerError)
            throw new HttpRequestException($"{method} returned {(int)response.StatusCode}: {body}", inner: null, response.StatusCode);
        return ((int)response.StatusCode, body);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
        if (_peer is not null)
            await _peer.DisposeAsync();
        await _network.DisposeAsync();
    }

    private static string Describe<T>(T result) => result switch
    {
        null => "null",
        IConvertible => $"{result}",
        _ => "not null",
    };

    private static bool IsUnavailable(Exception failure) =>
        failure is LockUnavailableException or StoreUnavailableException or HttpRequestException { StatusCode: HttpStatusCode.ServiceUnavailable };

    private bool MayFail(StepKind kind) => kind switch
    {
        StepKind.Immediate or StepKind.Retried => IsOutage,
        StepKind.Release => IsOutage || _plan?.Fault is Fault.ResetAfter,
        StepKind.ConcurrentReleases => MayFail(StepKind.Release) || _plan is { Fault: Fault.ResetBefore, Call.Number: > 1 },
        StepKind.ForcedRelease => _plan is not null,
        _ => false,
    };

    private async Task WaitForRecoveryAsync()
    {
        if (_hasRecovered || !IsOutage || _network.FaultCompletion is not { } outage)
            return;

        await outage;
        await WaitUntilConnectedAsync();
        _hasRecovered = true;
    }

    private Task WaitUntilConnectedAsync() => Eventually.BecomesTrueAsync(IsConnectedAsync, "the application is connected", TestTimeouts.LongOperation);

    private async Task<bool> IsConnectedAsync()
    {
        try
        {
            await Task.WhenAll(Locks.Election("probe").GetLeaderAsync().AsTask(), Store.GetAsync<string>("probe").AsTask());
            return true;
        }
        catch (Exception failure) when (IsUnavailable(failure))
        {
            return false;
        }
    }

    private async Task WaitUntilLocksAreFreeAsync()
    {
        await using var connection = await _redis.ConnectAsync();
        await Eventually.BecomesTrueAsync(AreLocksFreeAsync, "all locks are free", CleanupTimeout);

        async Task<bool> AreLocksFreeAsync()
        {
            // Many trials poll concurrently, and KEYS is expensive.
            await Task.Delay(200);
            var keys = await connection.SendAsync("KEYS", _keyPrefix + ":{*}");
            return keys.Items.Count == 0;
        }
    }
}
