using RedisLocking.EfCoreSuites.Locks;
using RedisLocking.EfCoreSuites.Stores;
using RedisLocking.EfCoreSuites.Suites;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Runs a generated case once, on the seeded database.</summary>
internal sealed class CaseRun
{
    private readonly SuiteInstance _instance;
    private readonly GeneratedCase _case;
    private readonly Outcome _outcome = new();
    private Move? _move;

    private CaseRun(SuiteInstance instance, GeneratedCase generatedCase)
    {
        _instance = instance;
        _case = generatedCase;
    }

    private SqliteStore Store => _instance.Stores.FixtureStore;

    /// <summary>Runs the program with the lock. Another writer commits after the context has loaded the graph.</summary>
    public static Task<Outcome> RunLockedAsync(SuiteInstance instance, GeneratedCase generatedCase)
    {
        var run = new CaseRun(instance, generatedCase);
        return run.ObserveAsync(run.RunWithStaleGraphAsync);
    }

    /// <summary>Runs the program without a lock, so nothing is reloaded. Another writer commits before the context loads the graph.</summary>
    public static Task<Outcome> RunReferenceAsync(SuiteInstance instance, GeneratedCase generatedCase)
    {
        var run = new CaseRun(instance, generatedCase);
        return run.ObserveAsync(run.RunWithCurrentGraphAsync);
    }

    private async Task<Outcome> ObserveAsync(Func<Task> program)
    {
        _instance.Stores.RestoreSnapshots();
        try
        {
            await program();
        }
        catch (Exception failure)
        {
            _outcome.Failure = failure;
        }

        if (_outcome.Phase != Phase.BeforeLock)
            _outcome.Tables = StateText.DescribeTables(Store);
        return _outcome;
    }

    private async Task RunWithStaleGraphAsync()
    {
        await using var context = _instance.CreateContext();
        await LoadAndPrepareAsync(context, _case.Scenario);
        if (_case.HasOtherWriter)
            await WriteInOtherContextAsync();
        await TestLocks.RunUnderNewLockAsync(() => HandleAsync(context));
    }

    private async Task RunWithCurrentGraphAsync()
    {
        var scenario = _case.Scenario;
        if (scenario == Scenario.SavedChangeAndOtherWriter)
        {
            // The saved change precedes the other writer, so it needs a separate context here.
            await using var previousContext = _instance.CreateContext();
            await LoadAndPrepareAsync(previousContext, Scenario.SavedChange);
            scenario = Scenario.OtherWriter;
        }

        if (_case.HasOtherWriter)
            await WriteInOtherContextAsync();

        await using var context = _instance.CreateContext();
        await LoadAndPrepareAsync(context, scenario);
        await HandleAsync(context);
    }

    private async Task LoadAndPrepareAsync(DbContext context, Scenario scenario)
    {
        var nodes = await LoadGraphAsync(context);
        var changes = new RandomChanges(context, Store, nodes, _case.Seed + 1);
        switch (scenario)
        {
            case Scenario.UnsavedChange:
                _outcome.Steps.Add($"Before the lock: {changes.MakeAnyChange()}");
                break;
            case Scenario.UnsavedColumnAndOtherWriter when nodes is [var root, ..] && changes.PickColumn(root) is { } column:
                _outcome.UnmergeableParts = StateText.DescribeUnmergeableParts(context, root, column);
                _outcome.Steps.Add($"Before the lock: {changes.SetColumn(root, column)}");
                break;
            case Scenario.SavedChange or Scenario.SavedChangeAndOtherWriter:
                _outcome.Steps.Add($"Saved before the lock: {changes.MakeAnyChange()}");
                _outcome.HasSavedInvalidRow |= changes.HasRemovedRequiredObject;
                await context.SaveChangesAsync();
                break;
            case Scenario.UnfinishedMove:
                _move = changes.StartMove();
                _outcome.Steps.Add($"Started before the lock: {_move?.ToString() ?? "nothing"}");
                break;
        }
    }

    private async Task WriteInOtherContextAsync()
    {
        await using var context = _instance.CreateContext();
        var nodes = await LoadGraphAsync(context);
        var changes = new RandomChanges(context, Store, nodes, _case.Seed);
        _outcome.Steps.Add($"Other writer: {changes.MakeAnyChange()}");
        _outcome.HasWriterChangedOneToOne = changes.HasAssignedOneToOne;
        _outcome.HasSavedInvalidRow |= changes.HasRemovedRequiredObject;
        await context.SaveChangesAsync();
    }

    private async Task<List<GraphNode>> LoadGraphAsync(DbContext context)
    {
        var roots = await _case.Shape.LoadAsync(context, _case.RootKey);
        return new GraphWalker(context, _case.Shape).Walk(roots);
    }

    private async Task HandleAsync(DbContext context)
    {
        _outcome.Phase = Phase.Query;
        var roots = _case.UsesFind ? await FindRootsAsync(context) : await _case.Shape.LoadAsync(context, _case.RootKey, _case.IsAsync);

        _outcome.Phase = Phase.Change;
        if (_move is null)
            ReadAndChange(context, roots);
        else
            _move.Finish();

        _outcome.Phase = Phase.Save;
        if (!_case.HasOtherWriter)
            _outcome.Tracker = StateText.DescribeTracker(context);
        if (_case.IsAsync)
            await context.SaveChangesAsync();
        else
            context.SaveChanges();
    }

    private async Task<List<object>> FindRootsAsync(DbContext context)
    {
        var type = _case.Shape.RootType.ClrType;
        List<object> roots = [];
        foreach (var key in _case.RootKey is null ? _case.SeededKeys : [_case.RootKey])
        {
            var root = _case.IsAsync ? await context.FindAsync(type, key) : context.Find(type, key);
            if (root is not null)
                roots.Add(root);
        }

        return roots;
    }

    private void ReadAndChange(DbContext context, List<object> roots)
    {
        // The reload may detect the unsaved change earlier than plain EF Core does.
        if (_case.Scenario is Scenario.UnsavedChange or Scenario.UnsavedColumnAndOtherWriter)
            context.ChangeTracker.DetectChanges();

        var walker = new GraphWalker(context, _case.Shape) { FollowsFind = _case.UsesFind && _case.HasOtherWriter };
        var nodes = walker.Walk(roots);
        _outcome.Entities.UnionWith(nodes.Select(node => node.Entity));
        _outcome.HasUntrackedEntity = nodes.Exists(node => context.FindEntry(node.Entity) is null);
        _outcome.Objects = StateText.DescribeObjects(context, nodes);

        var changes = new RandomChanges(context, Store, nodes, _case.Seed + 2);
        _outcome.Steps.Add($"Under the lock: {changes.MakeAnyChange()}");
    }
}
