namespace RedisLocking.Migration.Tests.Differential;

internal enum Library
{
    DistributedLock,
    RedLock,
}

/// <summary>The lock type that a program uses. All of them allow one holder. RedLock.net has only mutexes.</summary>
internal enum LockKind
{
    Mutex,
    WriteLock,
    Semaphore,
}

internal enum Operation
{
    TryAcquire,
    Release,
    WaitForRelease,
    WaitUntilTimeout,
    CancelWait,
    HoldBeyondExpiry,
    DropHandle,
    DeleteKey,
    DeleteKeyAndAcquireElsewhere,
    ShutDown,
}

/// <summary>Represents one step of a program.</summary>
/// <param name="Operation">The operation to perform.</param>
/// <param name="Instance">The application instance that calls the library: 0 or 1.</param>
/// <param name="Wait">The timeout of <see cref="Operation.WaitUntilTimeout"/>.</param>
internal sealed record Step(Operation Operation, int Instance, TimeSpan Wait);

/// <summary>Represents a sequence of lock operations that is generated from a seed.</summary>
internal sealed record LockProgram(Library Library, int Seed, LockKind Kind, IReadOnlyList<Step> Steps)
{
    private const int SlowStepCount = 2;
    private const int FastStepsPerSlowStep = 4;

    private static readonly Operation[] FastOperations =
        [Operation.TryAcquire, Operation.Release, Operation.WaitForRelease, Operation.WaitUntilTimeout, Operation.CancelWait];

    // Most of these take longer than the expiry, in real time, so a program contains only a few.
    private static readonly Operation[] SlowOperations =
        [Operation.HoldBeyondExpiry, Operation.DropHandle, Operation.DeleteKey, Operation.DeleteKeyAndAcquireElsewhere, Operation.ShutDown];

    public static LockProgram Generate(Library library, int seed)
    {
        var random = new Random(seed);
        var kind = library == Library.RedLock ? LockKind.Mutex : random.GetItems(Enum.GetValues<LockKind>(), 1)[0];
        List<Operation> operations = [];
        foreach (var slowOperation in random.GetItems(SlowOperations, SlowStepCount))
        {
            operations.AddRange(random.GetItems(FastOperations, FastStepsPerSlowStep));
            operations.Add(slowOperation);
        }

        operations.AddRange(random.GetItems(FastOperations, FastStepsPerSlowStep));
        var steps = operations.Select(operation => new Step(operation, random.Next(2), TimeSpan.FromMilliseconds(random.Next(10, 60))));
        return new LockProgram(library, seed, kind, [.. steps]);
    }
}
