using RedisLocking.Cli.Values;
using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>Tests the features sequentially, and converts their failures to verdicts.</summary>
internal sealed class Features(Sandbox sandbox, DoctorClient client, IReadOnlyList<Node> primaries, CancellationToken cancellationToken)
{
    private const string Mutex = "mutex";
    private const string Waiting = "waiting";
    private const string Values = "values";
    private const string TimeoutAdvice = "Run this again with a longer --timeout.";

    private readonly List<Check> _checks = [];

    public static Verdict Works { get; } = Verdict.Ok("The test succeeded.");

    /// <summary>Tests all features. A feature is skipped if a feature that it depends on doesn't work.</summary>
    /// <exception cref="StoreFailure">The server no longer responds.</exception>
    public async Task<IReadOnlyList<Check>> TryAllAsync()
    {
        var locks = new LockTrials(sandbox);
        var failover = new FailoverTrials(sandbox);
        var store = new StoreTrials(sandbox);
        await AddAsync(
            Mutex, [], () => Verdict.CheckNodesAsync(primaries, primary => TryAsync(token => locks.MutexAsync(primary, token), isEssential: true)));
        await AddAsync(Waiting, [Mutex], () => EvaluateAsync(new WaitingTrial(sandbox, client).RunAsync, isEssential: true));
        await AddAsync("read-write", [Mutex], () => TryAsync(locks.ReadWriteAsync));
        await AddAsync("semaphore", [Mutex], () => TryAsync(locks.SemaphoreAsync));
        await AddAsync("all-of", [Mutex], () => TryAsync(locks.AllOfAsync));
        await AddAsync("detached", [Mutex], () => TryAsync(locks.DetachedAsync));
        await AddAsync("election", [Mutex], () => TryAsync(locks.ElectionAsync));
        await AddAsync("session", [Mutex], () => TryAsync(locks.SessionAsync));
        await AddAsync("administration", [Mutex], () => TryAsync(locks.AdministrationAsync, scans: true));
        await AddAsync("answers", [Mutex], () => TryAsync(locks.StoredResponsesAsync));
        await AddAsync(
            "replica-acks",
            [Mutex],
            () => Verdict.CheckNodesAsync(primaries, primary => EvaluateAsync(token => failover.ReplicaAcksAsync(primary, token))));
        await AddAsync("restart-hold-off", [Mutex], () => TryAsync(failover.RestartHoldOffAsync));
        await AddAsync(Values, [], () => TryAsync(store.ValuesAsync));
        await AddAsync("listing", [Values], () => TryAsync(store.ListingAsync, scans: true));
        await AddAsync("lifetimes", [Values, Mutex], () => TryAsync(store.LifetimesAsync));
        await AddAsync("history", [Values], () => TryAsync(store.HistoryAsync));
        await AddAsync("sequence", [Values], () => TryAsync(store.SequenceAsync));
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

    private Task<Verdict> TryAsync(Func<CancellationToken, Task> trial, bool isEssential = false, bool scans = false) => EvaluateAsync(
        async token =>
        {
            await trial(token);
            return Works;
        },
        isEssential, scans);

    /// <summary>Runs a feature test with a time limit, and returns its verdict.</summary>
    /// <param name="trial">Uses the feature.</param>
    /// <param name="isEssential">Whether every user needs the feature. An ACL can intentionally exclude the other features.</param>
    /// <param name="scans">Whether the feature scans all keys of the server.</param>
    private async Task<Verdict> EvaluateAsync(Func<CancellationToken, Task<Verdict>> trial, bool isEssential = false, bool scans = false)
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
            return scans ? Verdict.Unknown($"{summary} It scans all keys of the server.", TimeoutAdvice) : Verdict.Failed(summary, TimeoutAdvice);
        }
    }
}
