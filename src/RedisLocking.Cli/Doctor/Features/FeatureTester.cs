using RedisLocking.Cli.Values;
using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>Tests the features sequentially, and converts their failures to verdicts.</summary>
internal sealed class FeatureTester(Sandbox sandbox, DoctorClient client, IReadOnlyList<Node> primaries, CancellationToken cancellationToken)
{
    private const string Mutex = "mutex";
    private const string Waiting = "waiting";
    private const string Values = "values";
    private const string TimeoutAdvice = "Run this again with a longer --timeout.";

    private readonly List<Check> _checks = [];

    public static Verdict Succeeded { get; } = Verdict.Ok("The test succeeded.");

    /// <summary>Tests all features. A feature is skipped if a feature that it depends on doesn't work.</summary>
    /// <exception cref="StoreFailure">The server no longer responds.</exception>
    public async Task<IReadOnlyList<Check>> TestAllAsync()
    {
        var locks = new LockTrials(sandbox);
        var failover = new FailoverTrials(sandbox);
        var store = new StoreTrials(sandbox);
        await AddAsync(
            Mutex, [], () => Verdict.CheckNodesAsync(primaries, primary => TestAsync(token => locks.MutexAsync(primary, token), isEssential: true)));
        await AddAsync(Waiting, [Mutex], () => EvaluateAsync(new WaitingTrial(sandbox, client).RunAsync, isEssential: true));
        await AddAsync("read-write", [Mutex], () => TestAsync(locks.ReadWriteAsync));
        await AddAsync("semaphore", [Mutex], () => TestAsync(locks.SemaphoreAsync));
        await AddAsync("all-of", [Mutex], () => TestAsync(locks.AllOfAsync));
        await AddAsync("detached", [Mutex], () => TestAsync(locks.DetachedAsync));
        await AddAsync("election", [Mutex], () => TestAsync(locks.ElectionAsync));
        await AddAsync("session", [Mutex], () => TestAsync(locks.SessionAsync));
        await AddAsync("administration", [Mutex], () => TestAsync(locks.AdministrationAsync, scansAllKeys: true));
        await AddAsync("answers", [Mutex], () => TestAsync(locks.StoredResponsesAsync));
        await AddAsync(
            "replica-acks",
            [Mutex],
            () => Verdict.CheckNodesAsync(primaries, primary => EvaluateAsync(token => failover.ReplicaAcksAsync(primary, token))));
        await AddAsync("restart-hold-off", [Mutex], () => TestAsync(failover.RestartHoldOffAsync));
        await AddAsync(Values, [], () => TestAsync(store.ValuesAsync));
        await AddAsync("listing", [Values], () => TestAsync(store.ListingAsync, scansAllKeys: true));
        await AddAsync("lifetimes", [Values, Mutex], () => TestAsync(store.LifetimesAsync));
        await AddAsync("history", [Values], () => TestAsync(store.HistoryAsync));
        await AddAsync("sequence", [Values], () => TestAsync(store.SequenceAsync));
        return _checks;
    }

    private async Task AddAsync(string id, string[] dependencies, Func<Task<Verdict>> check)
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

    private Task<Verdict> TestAsync(Func<CancellationToken, Task> trial, bool isEssential = false, bool scansAllKeys = false) => EvaluateAsync(
        async token =>
        {
            await trial(token);
            return Succeeded;
        },
        isEssential, scansAllKeys);

    /// <summary>Runs a feature test with a time limit, and returns its verdict.</summary>
    /// <param name="trial">Uses the feature.</param>
    /// <param name="isEssential">Whether every user needs the feature. An ACL can intentionally exclude the other features.</param>
    /// <param name="scansAllKeys">Whether the feature scans all keys of the server.</param>
    private async Task<Verdict> EvaluateAsync(Func<CancellationToken, Task<Verdict>> trial, bool isEssential = false, bool scansAllKeys = false)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // Add a margin, because the hold-off test waits for a second regardless of the timeout.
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
            var summary = $"The test did not complete within {DurationText.Rounded(timeLimit)}.";
            return scansAllKeys ? Verdict.Unknown($"{summary} It scans all keys of the server.", TimeoutAdvice) : Verdict.Failed(summary, TimeoutAdvice);
        }
    }
}
