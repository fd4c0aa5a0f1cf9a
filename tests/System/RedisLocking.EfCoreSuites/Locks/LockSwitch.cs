using System.Diagnostics;
using System.Transactions;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Internal;

namespace RedisLocking.EfCoreSuites.Locks;

/// <summary>Moves a running test under a new lock before each of its queries and saves, which makes every tracked entity stale.</summary>
/// <param name="findsTrackedEntities">
/// True to also call <c>Find</c> for the tracked entities under another new lock, after each query and around each save. In plain EF Core, that has no effect.
/// </param>
/// <remarks>
/// A test can't be split into callbacks for <c>RunWithFenceAsync</c>. Instead, each lock has a callback that captures its execution context and then waits
/// for the end of the test. The test continues in that context until the current <c>async</c> method returns, or until the next switch.
/// </remarks>
internal sealed class LockSwitch(bool findsTrackedEntities)
{
    // These limits bound the duration of tests that lazily load hundreds of entities.
    private const int MaxLocks = 60;
    private const int MaxFoundEntities = 120;

    private static readonly AsyncLocal<LockSwitch?> CurrentSwitch = new();

    private readonly TaskCompletionSource _testCompleted = new();
    private readonly List<Task> _holders = [];
    private readonly HashSet<Guid> _openQueries = [];
    private ExecutionContext? _flowWithoutLock;
    private bool _isFinding;
    private bool _isLastQueryFromTest;

    /// <summary>Gets the switch of the running test, or null if its mode doesn't switch locks.</summary>
    public static LockSwitch? Current => CurrentSwitch.Value;

    /// <summary>Gets whether <c>Find</c> has queried the database for a tracked entity.</summary>
    public bool HasReloaded { get; private set; }

    public async Task RunAsync(Func<Task> test)
    {
        CurrentSwitch.Value = this;
        _flowWithoutLock = ExecutionContext.Capture();
        try
        {
            await test();
        }
        finally
        {
            _testCompleted.SetResult();
            await Task.WhenAll(_holders);
        }
    }

    public void OnQueryStarting(DbContext context)
    {
        HasReloaded |= _isFinding;

        // The reload runs queries too, and its lock must not change while it does.
        _isLastQueryFromTest = !_isFinding && !IsCalledByLibrary();

        // A lazy load can start while another query creates its results. EF Core permits that only in the execution context of that query.
        if (_isLastQueryFromTest && _openQueries.Count == 0)
            SwitchLock(context);
    }

    public void OnReaderOpened(Guid commandId)
    {
        if (_isLastQueryFromTest)
            _openQueries.Add(commandId);
    }

    public void OnReaderDisposing(DbContext context, Guid commandId)
    {
        var wasQueryFromTest = _openQueries.Remove(commandId);
        if (wasQueryFromTest && _openQueries.Count == 0)
            FindTrackedEntities(context);
    }

    public void OnSaving(DbContext context)
    {
        FindTrackedEntities(context);
        SwitchLock(context);
    }

    public void OnSaved(DbContext context) => FindTrackedEntities(context);

    private static bool IsCalledByLibrary() =>
        new StackTrace().GetFrames().Any(frame => frame.GetMethod()?.DeclaringType?.Assembly == typeof(LeaseFenceExtensions).Assembly);

    private static void Find(DbContext context, InternalEntityEntry entry)
    {
        var key = entry.EntityType.FindPrimaryKey()!;
        object?[] keyValues = [.. key.Properties.Select(property => entry[property])];
        if (entry.EntityState is not (EntityState.Unchanged or EntityState.Modified) || keyValues.Contains(null))
            return;

        // If the test has changed the key, plain EF Core would run a query too.
        if (entry.StateManager.TryGetEntry(key, keyValues) == entry)
            context.GetDependencies().EntityFinderFactory.Create(entry.EntityType).Find(keyValues);
    }

    // An ambient transaction belongs to the test's execution context, so a switch would lose it.
    private bool CanAcquireLock(DbContext context) =>
        _holders.Count < MaxLocks && Transaction.Current is null && context.GetDependencies().StateManager.Entries.Any();

    private void SwitchLock(DbContext context)
    {
        if (CanAcquireLock(context))
            ExecutionContext.Restore(AcquireLock());
    }

    private void FindTrackedEntities(DbContext context)
    {
        if (!findsTrackedEntities || !CanAcquireLock(context))
            return;

        var entries = context.GetDependencies().StateManager.Entries.Where(entry => !entry.EntityType.IsOwned()).Take(MaxFoundEntities).ToList();
        _isFinding = true;
        try
        {
            ExecutionContext.Run(AcquireLock(), _ => entries.ForEach(entry => Find(context, entry)), state: null);
        }
        finally
        {
            _isFinding = false;
        }
    }

    // Returns an async flow that has only the new lock.
    private ExecutionContext AcquireLock()
    {
        var lockedFlow = new TaskCompletionSource<ExecutionContext>();
        ExecutionContext.Run(_flowWithoutLock!, _ => _holders.Add(TestLocks.RunUnderNewLockAsync(HoldAsync)), state: null);
        return lockedFlow.Task.WaitAsync(TimeSpan.FromMinutes(1)).GetAwaiter().GetResult();

        Task HoldAsync()
        {
            lockedFlow.SetResult(ExecutionContext.Capture()!);
            return _testCompleted.Task;
        }
    }
}
