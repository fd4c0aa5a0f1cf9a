using RedisLocking.Cli.Values;
using RedisLocking.Scripting;

namespace RedisLocking.Cli.Doctor;

/// <summary>Tries the features one after the other, and turns their failures into verdicts.</summary>
internal sealed class Features(Sandbox sandbox, DoctorClient client, IReadOnlyList<Node> primaries, CancellationToken cancellationToken)
{
    private const string Mutex = "mutex", Waiting = "waiting", Values = "values";
    private const string AllowMoreTime = "Run this again with a longer --timeout.";

    private readonly List<Check> _checks = [];

    public static Verdict Works { get; } = Verdict.Ok("Tried with success.");

    /// <exception cref="StoreFailure">The server no longer answers.</exception>
    public async Task<IReadOnlyList<Check>> TryAllAsync()
    {
        var (locks, failover, store) = (new LockTrials(sandbox), new FailoverTrials(sandbox), new StoreTrials(sandbox));
        await AddAsync(Mutex, [], () => Verdict.OfNodesAsync(primaries, primary => TryAsync(cancel => locks.MutexAsync(primary, cancel), isEssential: true)));
        await AddAsync(Waiting, [Mutex], () => JudgeAsync(new WaitingTrial(sandbox, client).RunAsync, isEssential: true));
        await AddAsync("read-write", [Mutex], () => TryAsync(locks.ReadWriteAsync));
        await AddAsync("semaphore", [Mutex], () => TryAsync(locks.SemaphoreAsync));
        await AddAsync("all-of", [Mutex], () => TryAsync(locks.AllOfAsync));
        await AddAsync("detached", [Mutex], () => TryAsync(locks.DetachedAsync));
        await AddAsync("election", [Mutex], () => TryAsync(locks.ElectionAsync));
        await AddAsync("session", [Mutex], () => TryAsync(locks.SessionAsync));
        await AddAsync("administration", [Mutex], () => TryAsync(locks.AdministrationAsync, scans: true));
        await AddAsync("answers", [Mutex], () => TryAsync(locks.AnswersAsync));
        await AddAsync("replica-acks", [Mutex], () => Verdict.OfNodesAsync(primaries, primary => JudgeAsync(cancel => failover.ReplicaAcksAsync(primary, cancel))));
        await AddAsync("restart-hold-off", [Mutex], () => TryAsync(failover.RestartHoldOffAsync));
        await AddAsync(Values, [], () => TryAsync(store.ValuesAsync));
        await AddAsync("listing", [Values], () => TryAsync(store.ListingAsync, scans: true));
        await AddAsync("lifetimes", [Values, Mutex], () => TryAsync(store.LifetimesAsync));
        await AddAsync("history", [Values], () => TryAsync(store.HistoryAsync));
        await AddAsync("sequence", [Values], () => TryAsync(store.SequenceAsync));
        return _checks;
    }

    private async Task AddAsync(string id, string[] needs, Func<Task<Verdict>> check)
    {
        var missing = _checks.Find(earlier => earlier.Status != Status.Ok && needs.Contains(earlier.Id, StringComparer.Ordinal));
        _checks.Add((missing is null ? await check() : Verdict.Skipped($"Not tried, because the check '{missing.Id}' did not pass.")).Of(id));
    }

    private Task<Verdict> TryAsync(Func<CancellationToken, Task> trial, bool isEssential = false, bool scans = false) => JudgeAsync(
        async cancel =>
        {
            await trial(cancel);
            return Works;
        },
        isEssential, scans);

    /// <param name="trial">Uses the feature.</param>
    /// <param name="isEssential">Whether every user needs the feature. An ACL may leave out the others on purpose.</param>
    /// <param name="scans">Whether the feature looks at all keys of the server.</param>
    private async Task<Verdict> JudgeAsync(Func<CancellationToken, Task<Verdict>> trial, bool isEssential = false, bool scans = false)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // One trial waits for a second, however short the timeout is.
        var patience = sandbox.Patience + TimeSpan.FromSeconds(2);
        using var tooLong = new CancellationTokenSource(patience, sandbox.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, tooLong.Token);
        try
        {
            return await trial(either.Token);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            // If the server has gone away, the feature is not to blame, and each further trial would wait in vain.
            await client.PingAsync();
            var late = $"The trial did not end within {DurationText.Rounded(patience)}.";
            return !tooLong.IsCancellationRequested ? TrialFailure.VerdictOf(error, isEssential)
                : scans ? Verdict.Unknown($"{late} It scans all keys of the server.", AllowMoreTime)
                : Verdict.Failed(late, AllowMoreTime);
        }
    }
}
