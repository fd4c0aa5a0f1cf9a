using System.Diagnostics;
using Medallion.Threading;
using RedLockNet;
using StackExchange.Redis;

namespace RedisLocking.Migration.Tests.Differential;

/// <summary>Represents something that the application observed during a step.</summary>
internal sealed record Observation(int StepIndex, string Subject, string Value);

/// <summary>Runs a program on the original library or on the adapter, and records what the application observes.</summary>
internal sealed class ProgramRun : IDisposable
{
    public const string HolderAfterShutdown = "the holder after shutdown";
    public const string LockAfterLateDisposal = "the lock after a disposal that follows shutdown";

    private const int ConcurrentWaiters = 16;
    private const int DelaySteps = 20;

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(1);

    // RedLock.net extends a lock after half of the expiry, and the other libraries after a third.
    private static readonly TimeSpan NextRenewalDelay = AppInstance.Expiry * 0.8;
    private static readonly TimeSpan PastExpiryDelay = AppInstance.Expiry * 1.3;

    private readonly LockProgram _program;
    private readonly IConnectionMultiplexer _connection;
    private readonly bool _usesAdapter;
    private readonly AppInstance[] _instances;
    private readonly List<Observation> _observations = [];
    private string _name = CreateLockName();
    private IAsyncDisposable? _handle;
    private int _holderInstance;
    private int _stepIndex;

    private ProgramRun(LockProgram program, IConnectionMultiplexer connection, bool usesAdapter)
    {
        _program = program;
        _connection = connection;
        _usesAdapter = usesAdapter;
        _instances = [StartInstance(), StartInstance()];
    }

    private AppInstance OtherInstance => _instances[1 - _holderInstance];

    public static async Task<IReadOnlyList<Observation>> RunAsync(LockProgram program, IConnectionMultiplexer connection, bool usesAdapter)
    {
        using var run = new ProgramRun(program, connection, usesAdapter);
        for (; run._stepIndex < program.Steps.Count; run._stepIndex++)
            await run.RunStepAsync(program.Steps[run._stepIndex]);

        await run.ReleaseAsync();
        return run._observations;
    }

    public void Dispose()
    {
        foreach (var instance in _instances)
            instance.Dispose();
    }

    private static string CreateLockName() => Guid.NewGuid().ToString("N");

    private static string GetStatus(IAsyncDisposable? handle) => handle switch
    {
        IRedLock redLock => redLock.Status.ToString(),
        IDistributedSynchronizationHandle { HandleLostToken.IsCancellationRequested: true } => "Lost",
        null => "NotAcquired",
        _ => "Acquired",
    };

    private AppInstance StartInstance() => new(_program, _connection, _usesAdapter);

    private async Task RunStepAsync(Step step)
    {
        var needsHolder = step.Operation is not (Operation.TryAcquire or Operation.Release);
        if (needsHolder && _handle is null)
            await AcquireAsync(step.Instance);

        var operation = step.Operation switch
        {
            Operation.TryAcquire => _handle is null ? AcquireAsync(step.Instance) : ProbeAsync("the lock", _instances[step.Instance]),
            Operation.Release => ReleaseAsync(),
            Operation.WaitForRelease => WaitForReleaseAsync(step.Instance),
            Operation.WaitUntilTimeout => WaitUntilTimeoutAsync(step),
            Operation.CancelWait => CancelWaitAsync(step.Instance),
            Operation.HoldBeyondExpiry => ObserveAfterAsync(PastExpiryDelay),
            Operation.DropHandle => DropHandleAsync(),
            Operation.DeleteKey => DeleteKeyAsync(),
            Operation.DeleteKeyAndAcquireElsewhere => DeleteKeyAndAcquireElsewhereAsync(),
            Operation.ShutDown => ShutDownAsync(),
            _ => throw new UnreachableException(),
        };
        await operation;
    }

    // The lock is free, but the call still waits, because a canceled or timed-out waiter leaves the queue in the background and might be ahead of it.
    private async Task AcquireAsync(int instance)
    {
        _handle = await _instances[instance].TryAcquireAsync(_name, LongWait);
        _holderInstance = instance;
        Record("the new holder", GetStatus(_handle));
    }

    private async Task ReleaseAsync()
    {
        if (_handle is not null)
            await _handle.DisposeAsync();
        if (_handle is IRedLock)
            Record("the disposed lock", GetStatus(_handle));
        _handle = null;
    }

    private async Task WaitForReleaseAsync(int instance)
    {
        var waiter = _instances[instance].TryAcquireAsync(_name, LongWait);
        await Task.Delay(100);
        Record("the waiter completed before the release", waiter.IsCompleted.ToString());

        await ReleaseAsync();
        _handle = await waiter;
        _holderInstance = instance;
        Record("the waiter", GetStatus(_handle));
    }

    // RedLock.net pauses for a random time between its attempts, so the step compares the average duration of many calls.
    private async Task WaitUntilTimeoutAsync(Step step)
    {
        var durations = await Task.WhenAll(Enumerable.Range(0, ConcurrentWaiters).Select(_ => MeasureTimeoutAsync(step)));
        var average = TimeSpan.FromMilliseconds(durations.Average(duration => duration.TotalMilliseconds));
        var minimum = _program.Library == Library.RedLock ? TimeSpan.FromMilliseconds(200) : step.Wait / 2;
        Record($"the calls waited for at least {minimum.TotalMilliseconds} ms", (average >= minimum).ToString());
    }

    private async Task<TimeSpan> MeasureTimeoutAsync(Step step)
    {
        var stopwatch = Stopwatch.StartNew();
        await ProbeAsync("a waiter with a timeout", _instances[step.Instance], step.Wait);
        return stopwatch.Elapsed;
    }

    private async Task CancelWaitAsync(int instance)
    {
        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));
        try
        {
            await using var handle = await _instances[instance].TryAcquireAsync(_name, LongWait, cancellation.Token);
            Record("the canceled waiter", GetStatus(handle));
        }
        catch (OperationCanceledException)
        {
            Record("the canceled waiter", "Canceled");
        }
    }

    private async Task DropHandleAsync()
    {
        var dropped = new WeakReference(_handle);
        _handle = null;

        // The delay lets the stack frames that completed the acquisition return, because they still refer to the handle.
        await Task.Delay(200);
        GC.Collect();
        GC.WaitForPendingFinalizers();
        await ProbeAsync("the lock after the garbage collection", OtherInstance, TimeSpan.FromMilliseconds(300));

        GC.Collect();
        await Task.Delay(PastExpiryDelay);
        await ProbeAsync("the lock after the expiry", OtherInstance);

        // A dropped IRedLock keeps its lock. The adapter stops renewing it when the run ends, but RedLock.net would continue.
        if (dropped.Target is IRedLock redLock)
            await redLock.DisposeAsync();
        _name = CreateLockName();
    }

    private async Task DeleteKeyAsync()
    {
        await DeleteKeysAsync();
        await ObserveAfterAsync(NextRenewalDelay);
        await ReleaseIfLostAsync();
    }

    private async Task DeleteKeyAndAcquireElsewhereAsync()
    {
        // The holder might restore the key between the deletion and the attempt.
        IAsyncDisposable? competitor = null;
        while (competitor is null)
        {
            await DeleteKeysAsync();
            competitor = await OtherInstance.TryAcquireAsync(_name, TimeSpan.Zero);
        }

        await ObserveAfterAsync(NextRenewalDelay);
        Record("the competitor", GetStatus(competitor));

        await competitor.DisposeAsync();
        await ObserveAfterAsync(NextRenewalDelay);
        await ReleaseIfLostAsync();
    }

    private async Task ShutDownAsync()
    {
        _instances[_holderInstance].Dispose();
        Record(HolderAfterShutdown, GetStatus(_handle));
        await ProbeAsync("the lock after shutdown", OtherInstance);

        await ReleaseAsync();
        await ProbeAsync(LockAfterLateDisposal, OtherInstance);

        _instances[_holderInstance] = StartInstance();
        _name = CreateLockName();
    }

    private async Task ObserveAfterAsync(TimeSpan delay)
    {
        // Wait in steps, so that a pause of this process can't use up the time that an overdue renewal needs.
        for (var step = 0; step < DelaySteps; step++)
            await Task.Delay(delay / DelaySteps);

        Record("the holder", GetStatus(_handle));
        await ProbeAsync("the lock", OtherInstance);
    }

    private Task ReleaseIfLostAsync() => GetStatus(_handle) == "Acquired" ? Task.CompletedTask : ReleaseAsync();

    // Records whether the instance can acquire the lock, and releases it again if so.
    private async Task ProbeAsync(string subject, AppInstance instance, TimeSpan wait = default)
    {
        await using var handle = await instance.TryAcquireAsync(_name, wait);
        Record(subject, handle is null ? "Held" : "Free");
    }

    // Each library derives its keys differently, but all keys contain the lock name.
    private Task<RedisResult> DeleteKeysAsync() =>
        _connection.GetDatabase().ScriptEvaluateAsync("for _, key in ipairs(redis.call('KEYS', ARGV[1])) do redis.call('DEL', key) end", [], [$"*{_name}*"]);

    private void Record(string subject, string value)
    {
        lock (_observations)
            _observations.Add(new Observation(_stepIndex, subject, value));
    }
}
