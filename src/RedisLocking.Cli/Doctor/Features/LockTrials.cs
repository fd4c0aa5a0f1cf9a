namespace RedisLocking.Cli.Doctor;

/// <summary>Tests each lock type with two providers that simulate two processes. A test throws if the feature doesn't work.</summary>
internal sealed class LockTrials(Sandbox sandbox)
{
    private RedisLockProvider One => sandbox.One;

    private RedisLockProvider Other => sandbox.Other;

    public async Task MutexAsync(Node primary, CancellationToken cancellationToken)
    {
        var name = sandbox.LockOn(primary);
        await using var first = await Expect.GrantAsync(One.Mutex(name), cancellationToken);
        await Expect.RefusalAsync(Other.Mutex(name), cancellationToken);
        await Expect.ReleaseAsync(first);
        await using var second = await Expect.GrantAsync(Other.Mutex(name), cancellationToken);
        Expect.That(second.FencingToken > first.FencingToken, "The fencing token did not increase.");
        await Expect.ReleaseAsync(second);
    }

    public async Task ReadWriteAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.Lock("read-write");
        await using var reader = await Expect.GrantAsync(One.ReadLock(name), cancellationToken);
        await using var secondReader = await Expect.GrantAsync(Other.ReadLock(name), cancellationToken);
        await Expect.ReleaseAsync(secondReader);
        await Expect.RefusalAsync(Other.WriteLock(name), cancellationToken);
        await Expect.ReleaseAsync(reader);
        await using var writer = await Expect.GrantAsync(Other.WriteLock(name), cancellationToken);
        await Expect.RefusalAsync(One.ReadLock(name), cancellationToken);
        await Expect.ReleaseAsync(writer);
    }

    public async Task SemaphoreAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.Lock("semaphore");
        await using var first = await Expect.GrantAsync(One.Semaphore(name, permits: 2), cancellationToken);
        await using var second = await Expect.GrantAsync(One.Semaphore(name, permits: 2), cancellationToken);
        await Expect.RefusalAsync(Other.Semaphore(name, permits: 2), cancellationToken);
        await Expect.ReleaseAsync(first);
        await Expect.ReleaseAsync(second);
    }

    // The names are in different hash slots.
    public async Task AllOfAsync(CancellationToken cancellationToken)
    {
        var a = sandbox.Lock("all-of:a");
        var b = sandbox.Lock("all-of:b");
        await using var both = await Expect.GrantAsync(One.AllOf(One.Mutex(a), One.Mutex(b)), cancellationToken);
        await Expect.RefusalAsync(Other.Mutex(a), cancellationToken);
        await Expect.RefusalAsync(Other.Mutex(b), cancellationToken);
        await Expect.ReleaseAsync(both);
    }

    public async Task DetachedAsync(CancellationToken cancellationToken)
    {
        await using var lease = await Expect.GrantAsync(One.Mutex(sandbox.Lock("detached")), cancellationToken);
        var detached = Other.Attach(await lease.DetachAsync(cancellationToken: cancellationToken));
        Expect.That(await detached.RenewAsync(cancellationToken), "A detached lease was lost before its renewal.");
        Expect.That(await detached.ReleaseAsync(cancellationToken), "A detached lease was lost before its release.");
        Expect.That(await detached.CheckAsync(cancellationToken) is null, "A detached lease outlived its release.");
    }

    public async Task ElectionAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.Lock("election");
        await using var leadership = await One.Election(name).TryCampaignAsync("first", TimeSpan.Zero, cancellationToken)
            ?? throw new InvalidOperationException("The only candidate was not elected.");
        await leadership.ProclaimAsync("second", cancellationToken);
        Expect.That(await Other.Election(name).GetLeaderAsync(cancellationToken) is { Value: "second" }, "Another process did not see the leader's value.");
        await Expect.ReleaseAsync(leadership);
    }

    public async Task SessionAsync(CancellationToken cancellationToken)
    {
        var a = sandbox.Lock("session:a");
        var b = sandbox.Lock("session:b");
        await using var session = await One.OpenSessionAsync(cancellationToken);
        await using var first = await Expect.GrantAsync(session.Mutex(a), cancellationToken);
        await using var second = await Expect.GrantAsync(session.Mutex(b), cancellationToken);
        await Expect.RefusalAsync(Other.Mutex(b), cancellationToken);
        Expect.That(await session.CloseAsync(), "A session was lost before it was closed.");
        await using var afterwards = await Expect.GrantAsync(Other.Mutex(b), cancellationToken);
    }

    public async Task AdministrationAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.Lock("administration");
        await using var lease = await Expect.GrantAsync(One.Mutex(name), cancellationToken);
        Expect.That(await Other.Administration.FindAsync(name, cancellationToken) is { HolderCount: 1 }, "A held lock was not found.");
        Expect.That(await Other.Administration.ListAllAsync(name.Value, cancellationToken).AnyAsync(cancellationToken), "A held lock was not listed.");
        Expect.That(await Other.Administration.ForceReleaseAsync(name, cancellationToken) is not null, "A held lock could not be force-released.");
    }

    public async Task AnswersAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.Lock("answer");
        var token = new FencingToken(1);
        var keepFor = TimeSpan.FromMinutes(1);
        byte[] request = [1], answer = [0, 255];
        await One.Answers.BeginAsync(name, token, request, keepFor, cancellationToken);
        var isStored = await One.Answers.KeepAsync(new AnswerToKeep(name, token, request, answer, keepFor), cancellationToken);
        Expect.That(isStored, "An idempotent response was not stored.");
        var stored = await Other.Answers.FindAsync(name, cancellationToken);
        Expect.That(stored is { Answer: { } found } && found.Span.SequenceEqual(answer), "Another process did not find a stored response.");
    }
}
