using RedisLocking.Cli.Values;
using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>Tests the features sequentially, and converts their failures to verdicts.</summary>
/// <remarks>
/// A trial is the test of one feature. It runs in the sandbox, which provides temporary key prefixes. A verdict is its status with an explanation, and a
/// check is a verdict with an ID.
/// </remarks>
internal sealed class FeatureTester(Sandbox sandbox, DoctorClient client, IReadOnlyList<Node> primaries, CancellationToken cancellationToken)
{
    // The IDs of the checks that other checks depend on.
    private const string MutexId = "mutex";
    private const string ValuesId = "values";

    private const string TimeoutAdvice = "Run doctor again with a longer --timeout.";

    private readonly List<Check> _checks = [];

    public static Verdict Succeeded { get; } = Verdict.Ok("The test succeeded.");

    /// <summary>Tests all features. A feature is skipped if a feature that it depends on doesn't work.</summary>
    /// <exception cref="StoreFailure">The server no longer responds.</exception>
    public async Task<IReadOnlyList<Check>> TestAllAsync()
    {
        var locks = new LockTrials(sandbox);
        var failover = new FailoverTrials(sandbox);
        var store = new StoreTrials(sandbox);
        await RunCheckAsync(
            MutexId,
            dependencies: [],
            () => Verdict.CheckNodesAsync(primaries, primary => TestAsync(token => locks.MutexAsync(primary, token), isEssential: true)));
        await RunCheckAsync("waiting", [MutexId], () => EvaluateAsync(new WaitingTrial(sandbox, client).RunAsync, isEssential: true));
        await RunCheckAsync("read-write", [MutexId], () => TestAsync(locks.ReadWriteAsync));
        await RunCheckAsync("semaphore", [MutexId], () => TestAsync(locks.SemaphoreAsync));
        await RunCheckAsync("all-of", [MutexId], () => TestAsync(locks.AllOfAsync));
        await RunCheckAsync("detached", [MutexId], () => TestAsync(locks.DetachedAsync));
        await RunCheckAsync("election", [MutexId], () => TestAsync(locks.ElectionAsync));
        await RunCheckAsync("session", [MutexId], () => TestAsync(locks.SessionAsync));
        await RunCheckAsync("administration", [MutexId], () => TestAsync(locks.AdministrationAsync, scansAllKeys: true));
        await RunCheckAsync("answers", [MutexId], () => TestAsync(locks.StoredResponsesAsync));
        await RunCheckAsync(
            "replica-acks",
            [MutexId],
            () => Verdict.CheckNodesAsync(primaries, primary => EvaluateAsync(token => failover.ReplicaAcksAsync(primary, token))));
        await RunCheckAsync("restart-hold-off", [MutexId], () => TestAsync(failover.RestartHoldOffAsync));
        await RunCheckAsync(ValuesId, dependencies: [], () => TestAsync(store.ValuesAsync));
        await RunCheckAsync("listing", [ValuesId], () => TestAsync(store.ListingAsync, scansAllKeys: true));
        await RunCheckAsync("lifetimes", [ValuesId, MutexId], () => TestAsync(store.LifetimesAsync));
        await RunCheckAsync("history", [ValuesId], () => TestAsync(store.HistoryAsync));
        await RunCheckAsync("sequence", [ValuesId], () => TestAsync(store.SequenceAsync));
        return _checks;
    }

    /// <summary>Runs a check and records its result. The check is skipped unless all checks with the IDs in <paramref name="dependencies"/> passed.</summary>
    private async Task RunCheckAsync(string id, string[] dependencies, Func<Task<Verdict>> check)
    {
        var failedDependency = _checks.Find(previous => previous.Status != Status.Ok && dependencies.Contains(previous.Id, StringComparer.Ordinal));
        if (failedDependency is not null)
        {
            _checks.Add(Verdict.Skipped($"Not tested, because the check '{failedDependency.Id}' did not pass.").ToCheck(id));
            return;
        }

        var verdict = await check();
        _checks.Add(verdict.ToCheck(id));
    }

    /// <summary>Calls <see cref="EvaluateAsync"/> for a test that returns no verdict, and passes unless it throws.</summary>
    private Task<Verdict> TestAsync(Func<CancellationToken, Task> trial, bool isEssential = false, bool scansAllKeys = false)
    {
        return EvaluateAsync(RunTrialAsync, isEssential, scansAllKeys);

        async Task<Verdict> RunTrialAsync(CancellationToken token)
        {
            await trial(token);
            return Succeeded;
        }
    }

    /// <summary>Runs a feature test with a time limit, and returns its verdict.</summary>
    /// <param name="trial">Uses the feature.</param>
    /// <param name="isEssential">Whether every user needs the feature. An ACL can intentionally exclude the other features.</param>
    /// <param name="scansAllKeys">Whether the feature scans all keys of the server.</param>
    private async Task<Verdict> EvaluateAsync(Func<CancellationToken, Task<Verdict>> trial, bool isEssential = false, bool scansAllKeys = false)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // Add a margin, because the RestartHoldOff test waits for a second regardless of the timeout.
        var timeLimit = sandbox.CheckTimeout + TimeSpan.FromSeconds(2);
        using var timeout = new CancellationTokenSource(timeLimit, sandbox.Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            return await trial(linked.Token);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            // If the server is unreachable, this throws. The feature isn't at fault, and every further test would only time out.
            await client.PingAsync();
            if (!timeout.IsCancellationRequested)
                return TrialFailure.ToVerdict(error, isEssential);
            var summary = $"The test did not complete within {DurationText.FormatRounded(timeLimit)}.";
            return scansAllKeys ? Verdict.Unknown($"{summary} It scans all keys of the server.", TimeoutAdvice) : Verdict.Failed(summary, TimeoutAdvice);
        }
    }
}
