namespace RedisLocking.Cli.Doctor;

/// <summary>Tests each lock type with two providers that simulate two processes. A test throws if the feature doesn't work.</summary>
internal sealed class LockTrials(Sandbox sandbox)
{
    private RedisLockProvider FirstProvider => sandbox.FirstProvider;

    private RedisLockProvider SecondProvider => sandbox.SecondProvider;

    public async Task MutexAsync(Node primary, CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLockOn(primary);
        await using var first = await Expect.AcquiredAsync(FirstProvider.Mutex(name), cancellationToken);
        await Expect.NotAcquiredAsync(SecondProvider.Mutex(name), cancellationToken);
        await Expect.ReleaseAsync(first);
        await using var second = await Expect.AcquiredAsync(SecondProvider.Mutex(name), cancellationToken);
        Expect.That(second.FencingToken > first.FencingToken, "The fencing token did not increase.");
        await Expect.ReleaseAsync(second);
    }

    public async Task ReadWriteAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("read-write");
        await using var reader = await Expect.AcquiredAsync(FirstProvider.ReadLock(name), cancellationToken);
        await using var secondReader = await Expect.AcquiredAsync(SecondProvider.ReadLock(name), cancellationToken);
        await Expect.ReleaseAsync(secondReader);
        await Expect.NotAcquiredAsync(SecondProvider.WriteLock(name), cancellationToken);
        await Expect.ReleaseAsync(reader);
        await using var writer = await Expect.AcquiredAsync(SecondProvider.WriteLock(name), cancellationToken);
        await Expect.NotAcquiredAsync(FirstProvider.ReadLock(name), cancellationToken);
        await Expect.ReleaseAsync(writer);
    }

    public async Task SemaphoreAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("semaphore");
        await using var first = await Expect.AcquiredAsync(FirstProvider.Semaphore(name, permits: 2), cancellationToken);
        await using var second = await Expect.AcquiredAsync(FirstProvider.Semaphore(name, permits: 2), cancellationToken);
        await Expect.NotAcquiredAsync(SecondProvider.Semaphore(name, permits: 2), cancellationToken);
        await Expect.ReleaseAsync(first);
        await Expect.ReleaseAsync(second);
    }

    // The names are in different hash slots, so that the test also covers locks across slots in Redis Cluster.
    public async Task AllOfAsync(CancellationToken cancellationToken)
    {
        var nameA = sandbox.RegisterLock("all-of:a");
        var nameB = sandbox.RegisterLock("all-of:b");
        await using var both = await Expect.AcquiredAsync(FirstProvider.AllOf(FirstProvider.Mutex(nameA), FirstProvider.Mutex(nameB)), cancellationToken);
        await Expect.NotAcquiredAsync(SecondProvider.Mutex(nameA), cancellationToken);
        await Expect.NotAcquiredAsync(SecondProvider.Mutex(nameB), cancellationToken);
        await Expect.ReleaseAsync(both);
    }

    public async Task DetachedAsync(CancellationToken cancellationToken)
    {
        await using var lease = await Expect.AcquiredAsync(FirstProvider.Mutex(sandbox.RegisterLock("detached")), cancellationToken);
        var handle = await lease.DetachAsync(cancellationToken: cancellationToken);
        var detached = SecondProvider.Attach(handle);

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
        await using var leadership = await FirstProvider.Election(name).TryCampaignAsync("first", TimeSpan.Zero, cancellationToken);
        if (leadership is null)
            throw new InvalidOperationException("The only candidate was not elected.");

        await leadership.ProclaimAsync("second", cancellationToken);
        var leader = await SecondProvider.Election(name).GetLeaderAsync(cancellationToken);
        Expect.That(leader is { Value: "second" }, "Another process did not see the leader's value.");
        await Expect.ReleaseAsync(leadership);
    }

    public async Task SessionAsync(CancellationToken cancellationToken)
    {
        var nameA = sandbox.RegisterLock("session:a");
        var nameB = sandbox.RegisterLock("session:b");
        await using var session = await FirstProvider.OpenSessionAsync(cancellationToken);
        await using var first = await Expect.AcquiredAsync(session.Mutex(nameA), cancellationToken);
        await using var second = await Expect.AcquiredAsync(session.Mutex(nameB), cancellationToken);
        await Expect.NotAcquiredAsync(SecondProvider.Mutex(nameB), cancellationToken);
        var wasOpen = await session.CloseAsync();
        Expect.That(wasOpen, "A session was lost before it was closed.");
        await using var afterwards = await Expect.AcquiredAsync(SecondProvider.Mutex(nameB), cancellationToken);
    }

    public async Task AdministrationAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("administration");
        await using var lease = await Expect.AcquiredAsync(FirstProvider.Mutex(name), cancellationToken);

        var found = await SecondProvider.Administration.FindAsync(name, cancellationToken);
        Expect.That(found is { HolderCount: 1 }, "A held lock was not found.");

        var isListed = await SecondProvider.Administration.ListAllAsync(name.Value, cancellationToken).AnyAsync(cancellationToken);
        Expect.That(isListed, "A held lock was not listed.");

        var forcedRelease = await SecondProvider.Administration.ForceReleaseAsync(name, cancellationToken);
        Expect.That(forcedRelease is not null, "A held lock could not be force-released.");
    }

    public async Task StoredResponsesAsync(CancellationToken cancellationToken)
    {
        var name = sandbox.RegisterLock("answer");
        var token = new FencingToken(1);
        var keepFor = TimeSpan.FromMinutes(1);
        byte[] request = [1];
        byte[] response = [0, 255];
        await FirstProvider.Answers.BeginAsync(name, token, request, keepFor, cancellationToken);
        var isStored = await FirstProvider.Answers.KeepAsync(new AnswerToKeep(name, token, request, response, keepFor), cancellationToken);
        Expect.That(isStored, "An idempotent response was not stored.");
        var stored = await SecondProvider.Answers.FindAsync(name, cancellationToken);
        Expect.That(stored is { Answer: { } found } && found.Span.SequenceEqual(response), "Another process did not find a stored response.");
    }
}
