using System.Data;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Runs the steps of a handler in one scope, and records the outcome of each.</summary>
internal sealed class Request(Handler handler, ExecutionMode mode, IServiceProvider scope, Shop shop, Pause pause)
{
    private readonly HashSet<Step> _failedOnce = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<int, ILockLease> _leases = [];
    private int _savepointCount;
    private int _lockDepth;

    public ExecutionMode Mode => mode;

    public IServiceProvider Scope => scope;

    public Pause Pause => pause;

    public OracleDb Db { get; private set; } = null!;

    public List<Outcome> Outcomes { get; } = [];

    /// <summary>Gets the handler's variables, such as <c>item1</c>, by their number.</summary>
    public Dictionary<int, Item?> Variables { get; } = [];

    /// <summary>Gets or sets the innermost transaction that the handler has started.</summary>
    public IDbContextTransaction? Transaction { get; set; }

    public static bool IsInTransactionScope => System.Transactions.Transaction.Current is not null;

    /// <summary>
    /// Gets the state of the connection. It's null for a pooled context, where EF Core still counts an open that a previous user didn't close.
    /// </summary>
    public ConnectionState? ConnectionState => handler.Has(Settings.PooledContexts) ? null : Db.Database.GetDbConnection().State;

    /// <summary>Gets or sets the step whose next write fails, unless it has already failed once.</summary>
    public Step? FailingStep { get; set; }

    /// <summary>Gets the number of outermost locks that have been requested.</summary>
    public int OuterLockCount { get; private set; }

    /// <summary>Gets the exception of a <c>[Fenced]</c> request that isn't nested.</summary>
    public Exception? FencedFailure { get; private set; }

    /// <summary>Gets or sets whether the remaining steps are skipped. Open blocks still complete, so a transaction around the lock tries to commit.</summary>
    public bool SkipsRemainingSteps { get; set; }

    /// <summary>Gets the rows as they were after a <c>[Fenced]</c> handler committed through the driver.</summary>
    public string? RowsOfEarlyCommit { get; private set; }

    public async Task RunAsync()
    {
        Db = Prepare(scope.GetRequiredService<OracleDb>());
        if (handler.Has(Settings.ConnectionKeptOpen))
            await Db.Database.OpenConnectionAsync();
        try
        {
            await RunAsync(handler.Steps);
        }
        finally
        {
            foreach (var lease in _leases.Values)
                await lease.DisposeAsync();
        }
    }

    /// <summary>Returns a lease that is held until the handler completes, as the lease of a job is.</summary>
    public async Task<ILockLease> GetOrAcquireLeaseAsync(int number)
    {
        if (!_leases.ContainsKey(number))
            _leases[number] = await scope.GetRequiredService<ILockProvider>().Mutex($"lock{number}").AcquireAsync(TimeSpan.Zero);
        return _leases[number];
    }

    public async Task RunBodyAsync(Step block)
    {
        await RunAsync(block.Body);
        mode.AfterBody(new Call(this, block));
    }

    public async Task LockAsync(Call call)
    {
        var isNested = _lockDepth > 0;
        var ownsTransaction = mode.OwnsTransaction && !isNested;
        _lockDepth++;
        if (!isNested)
            OuterLockCount++;
        try
        {
            await pause.UnderLockAsync(call.Number, ownsTransaction, () => mode.LockAsync(call, isNested));
        }
        catch (Exception failure) when (ownsTransaction)
        {
            FencedFailure = failure;
            SkipsRemainingSteps = true;
        }
        finally
        {
            _lockDepth--;
        }
    }

    public void BeforeCommand(bool isQuery)
    {
        pause.ReachPausePoint("before a command");
        pause.OnCommand();
        if (isQuery || FailingStep is not { } step)
            return;

        if (_failedOnce.Add(step))
            throw new InjectedFault(mode.RetriesFaults);
    }

    public OracleDb NewContext()
    {
        var second = Prepare(new OracleDb(scope.GetRequiredService<DbContextOptions<OracleDb>>()));
        second.ChangeTracker.AutoDetectChangesEnabled = true;
        return second;
    }

    public void OnCommitWithoutEf()
    {
        if (mode.OwnsTransaction && _lockDepth > 0)
            RowsOfEarlyCommit ??= shop.ReadRows();
    }

    public string NewSavepointName()
    {
        _savepointCount++;
        return $"own{_savepointCount}";
    }

    public void Clear()
    {
        Db.ChangeTracker.Clear();
        Variables.Clear();
    }

    private async Task RunAsync(IReadOnlyList<Step> steps)
    {
        foreach (var step in steps.TakeWhile(_ => !SkipsRemainingSteps))
        {
            var tracked = mode.Fencing == Fencing.FencedAttribute ? GetTrackedItemIds() : [];
            try
            {
                var value = await mode.RunAsync(new Call(this, step));
                Outcomes.Add(new Outcome(step, value?.ToString(), Failure: null) { TrackedItemIds = tracked });
            }
            catch (Exception failure)
            {
                Outcomes.Add(new Outcome(step, Value: null, failure) { TrackedItemIds = tracked });
                throw;
            }
            finally
            {
                pause.AfterStep(step);
            }
        }
    }

    private int[] GetTrackedItemIds()
    {
        // Entries() would otherwise run change detection, which affects the handler's later steps.
        Db.ChangeTracker.AutoDetectChangesEnabled = false;
        int[] ids = [.. Db.ChangeTracker.Entries<Item>().Where(entry => entry.State != EntityState.Detached).Select(entry => entry.Entity.Id)];
        Db.ChangeTracker.AutoDetectChangesEnabled = !handler.Has(Settings.NoAutoDetectChanges);
        return ids;
    }

    private OracleDb Prepare(OracleDb db)
    {
        db.Request = this;
        if (handler.Has(Settings.DatabaseOfTenant) || handler.Has(Settings.PooledContexts))
            db.Database.SetConnectionString(shop.Database.ConnectionString);
        db.ChangeTracker.AutoDetectChangesEnabled = !handler.Has(Settings.NoAutoDetectChanges);
        db.Database.AutoSavepointsEnabled = !handler.Has(Settings.NoAutoSavepoints);
        if (handler.Has(Settings.AutoTransactionsNever))
            db.Database.AutoTransactionBehavior = AutoTransactionBehavior.Never;
        else if (handler.Has(Settings.AutoTransactionsAlways))
            db.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
        else
            db.Database.AutoTransactionBehavior = AutoTransactionBehavior.WhenNeeded;
        return db;
    }
}
