namespace RedisLocking.Cli.Doctor;

/// <summary>Tests each lock type with two providers that simulate two processes. A test throws if the feature doesn't work.</summary>
internal sealed class LockTrials(Sandbox sandbox)
{
    private RedisLockProvider First => sandbox.First;

    private RedisLockProvider Second => sandbox.Second;

    public async Task MutexAsync(Node primary, CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLockOn(primary);
        await using var first = await Expect.AcquiredAsync(First.Mutex(name), cancellationToken);
        await Expect.NotAcquiredAsync(Second.Mutex(name), cancellationToken);
        await Expect.ReleaseAsync(first);
        await using var second = await Expect.AcquiredAsync(Second.Mutex(name), cancellationToken);
        Expect.That(second.FencingToken > first.FencingToken, "The fencing token did not increase.");
        await Expect.ReleaseAsync(second);
    }

    public async Task ReadWriteAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("read-write");
        await using var reader = await Expect.AcquiredAsync(First.ReadLock(name), cancellationToken);
        await using var secondReader = await Expect.AcquiredAsync(Second.ReadLock(name), cancellationToken);
        await Expect.ReleaseAsync(secondReader);
        await Expect.NotAcquiredAsync(Second.WriteLock(name), cancellationToken);
        await Expect.ReleaseAsync(reader);
        await using var writer = await Expect.AcquiredAsync(Second.WriteLock(name), cancellationToken);
        await Expect.NotAcquiredAsync(First.ReadLock(name), cancellationToken);
        await Expect.ReleaseAsync(writer);
    }

    public async Task SemaphoreAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("semaphore");
        await using var first = await Expect.AcquiredAsync(First.Semaphore(name, permits: 2), cancellationToken);
        await using var second = await Expect.AcquiredAsync(First.Semaphore(name, permits: 2), cancellationToken);
        await Expect.NotAcquiredAsync(Second.Semaphore(name, permits: 2), cancellationToken);
        await Expect.ReleaseAsync(first);
        await Expect.ReleaseAsync(second);
    }

    // The names are in different hash slots, so that the test also covers locks across slots in Redis Cluster.
    public async Task AllOfAsync(CancellationToken cancellationToken)
    {
        var nameA = sandbox.RegisterLock("all-of:a");
        var nameB = sandbox.RegisterLock("all-of:b");
        await using var both = await Expect.AcquiredAsync(First.AllOf(First.Mutex(nameA), First.Mutex(nameB)), cancellationToken);
        await Expect.NotAcquiredAsync(Second.Mutex(nameA), cancellationToken);
        await Expect.NotAcquiredAsync(Second.Mutex(nameB), cancellationToken);
        await Expect.ReleaseAsync(both);
    }

    public async Task DetachedAsync(CancellationToken cancellationToken)
    {
        await using var lease = await Expect.AcquiredAsync(First.Mutex(sandbox.RegisterLock("detached")), cancellationToken);
        var handle = await lease.DetachAsync(cancellationToken: cancellationToken);
        var detached = Second.Attach(handle);

        var isRenewed = await detached.RenewAsync(cancellationToken);
        Expect.That(isRenewed, "A detached lease was lost before its renewal.");

        var wasHeld = await detached.ReleaseAsync(cancellationToken);
        Expect.That(wasHeld, "A detached lease was lost before its release.");

        var remaining = await detached.CheckAsync(cancellationToken);
        Expect.That(remaining is null, "A detached lease outlived its release.");
    }

    public async Task ElectionAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("election");
        await using var leadership = await First.Election(name).TryCampaignAsync("first", TimeSpan.Zero, cancellationToken);
        if (leadership is null)
            throw new InvalidOperationException("The only candidate was not elected.");

        await leadership.ProclaimAsync("second", cancellationToken);
        var leader = await Second.Election(name).GetLeaderAsync(cancellationToken);
        Expect.That(leader is { Value: "second" }, "Another process did not see the leader's value.");
        await Expect.ReleaseAsync(leadership);
    }

    public async Task SessionAsync(CancellationToken cancellationToken)
    {
        var nameA = sandbox.RegisterLock("session:a");
        var nameB = sandbox.RegisterLock("session:b");
        await using var session = await First.OpenSessionAsync(cancellationToken);
        await using var first = await Expect.AcquiredAsync(session.Mutex(nameA), cancellationToken);
        await using var second = await Expect.AcquiredAsync(session.Mutex(nameB), cancellationToken);
        await Expect.NotAcquiredAsync(Second.Mutex(nameB), cancellationToken);
        var wasOpen = await session.CloseAsync();
        Expect.That(wasOpen, "A session was lost before it was closed.");
        await using var afterwards = await Expect.AcquiredAsync(Second.Mutex(nameB), cancellationToken);
    }

    public async Task AdministrationAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("administration");
        await using var lease = await Expect.AcquiredAsync(First.Mutex(name), cancellationToken);

        var found = await Second.Administration.FindAsync(name, cancellationToken);
        Expect.That(found is { HolderCount: 1 }, "A held lock was not found.");

        var isListed = await Second.Administration.ListAllAsync(name.Value, cancellationToken).AnyAsync(cancellationToken);
        Expect.That(isListed, "A held lock was not listed.");

        var forcedRelease = await Second.Administration.ForceReleaseAsync(name, cancellationToken);
        Expect.That(forcedRelease is not null, "A held lock could not be force-released.");
    }

    public async Task StoredResponsesAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("answer");
        var token = new FencingToken(1);
        var keepFor = TimeSpan.FromMinutes(1);
        byte[] request = [1];
        byte[] response = [0, 255];
        await First.Answers.BeginAsync(name, token, request, keepFor, cancellationToken);
        var isStored = await First.Answers.KeepAsync(new AnswerToKeep(name, token, request, response, keepFor), cancellationToken);
        Expect.That(isStored, "An idempotent response was not stored.");
        var stored = await Second.Answers.FindAsync(name, cancellationToken);
        Expect.That(stored is { Answer: { } found } && found.Span.SequenceEqual(response), "Another process did not find a stored response.");
    }
}
