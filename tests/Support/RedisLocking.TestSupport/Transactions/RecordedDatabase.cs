using System.Collections.Concurrent;
using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.TestSupport;

/// <summary>A fake database that records the steps of its fenced transactions and stores their responses only on commit.</summary>
/// <param name="responseStore">The store for committed responses.</param>
internal sealed class RecordedDatabase(IAnswerStore responseStore) : IAnswerStore
{
    private readonly ConcurrentQueue<string> _steps = new();

    /// <summary>Gets the recorded steps. Steps of a named database are prefixed with its name.</summary>
    public string Steps => string.Join(", ", _steps);

    /// <summary>Gets callbacks, by step name, that run before the step takes effect. A callback can throw or wait.</summary>
    public ConcurrentDictionary<string, Func<Task>> Before { get; } = new();

    public void FailOnce(string step, Exception failure) => Before[step] = () =>
    {
        Before.TryRemove(step, out _);
        return Task.FromException(failure);
    };

    /// <summary>Records a step and runs its <see cref="Before"/> callback, if any.</summary>
    public async Task StepAsync(string step)
    {
        _steps.Enqueue(step);
        await Task.Yield();
        if (Before.TryGetValue(step, out var before))
            await before();
    }

    public ValueTask<AnswerRecord> BeginAsync(
        LockName name,
        FencingToken token,
        ReadOnlyMemory<byte> request,
        TimeSpan keepFor,
        CancellationToken cancellationToken = default) =>
        responseStore.BeginAsync(name, token, request, keepFor, cancellationToken);

    public ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default) => responseStore.FindAsync(name, cancellationToken);

    public async ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        await StepAsync("store");
        return await responseStore.KeepAsync(answer, cancellationToken);
    }

    public async Task<TResult> RunAsync<TResult>(string prefix, Func<IFencedTransaction, Task<TResult>> work)
    {
        await StepAsync($"{prefix}begin");
        var transaction = new Transaction(this, prefix, responseStore);
        try
        {
            return await work(transaction);
        }
        finally
        {
            if (!transaction.IsCommitted)
                await StepAsync($"{prefix}rollback");
        }
    }

    private sealed class Transaction(RecordedDatabase database, string prefix, IAnswerStore responseStore) : IFencedTransaction
    {
        private AnswerToKeep? _response;

        public bool IsCommitted { get; private set; }

        private static string GetStepName(ILockLease part) =>
            part.Name.Value.StartsWith("idempotency:", StringComparison.Ordinal) ? "key" : part.Name.Value;

        public bool IsJoined => false;

        public Task MarkOutcomeUnknownAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken) => Task.CompletedTask;

        public void DiscardChangesIfNothingIsSaved() { }

        public Task GuardAsync(ILockLease lease, CancellationToken cancellationToken = default) =>
            database.StepAsync($"{prefix}guard {string.Join('+', lease.Parts.DefaultIfEmpty(lease).Select(GetStepName))}");

        public Task KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
        {
            _response = answer;
            return database.StepAsync($"{prefix}keep");
        }

        public async Task CommitAsync()
        {
            await database.StepAsync($"{prefix}commit");
            if (_response is not null)
                await responseStore.KeepAsync(_response);
            IsCommitted = true;

            // The "reply" step isn't recorded. Its callback simulates a failure or delay after the commit has taken effect.
            if (database.Before.TryGetValue("reply", out var reply))
                await reply();
        }
    }
}

/// <summary>Runs a handler in a transaction of the <see cref="RecordedDatabase"/>.</summary>
/// <remarks>To use it through <c>[Fenced]</c>, register an instance as <see cref="IFencedWork"/>.</remarks>
/// <param name="database">A name that distinguishes a second database from the first.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method, AllowMultiple = true)]
internal sealed class RecordedFenceAttribute(string? database = null) : Attribute, IFencedWork
{
    public string? Database => database;

    public void CheckSetUp(IServiceProvider services) =>
        _ = services.GetService<RecordedDatabase>() ?? throw new InvalidOperationException("Register the database.");

    public void CheckAnswerStore(IServiceProvider services, IAnswerStore answers) =>
        _ = answers as RecordedDatabase ?? throw new InvalidOperationException("Its stored responses are not read.");

    public Task<TResult> RunAsync<TResult>(
        IServiceProvider services,
        Func<IFencedTransaction, Task<TResult>> work,
        CancellationToken cancellationToken = default) =>
        services.GetRequiredService<RecordedDatabase>().RunAsync(database is null ? "" : $"{database} ", work);
}

/// <summary>Represents an error from the <see cref="RecordedDatabase"/>.</summary>
internal sealed class RecordedDatabaseException(bool isTransient = true, string? sqlState = null) : DbException("The database failed.")
{
    public override bool IsTransient => isTransient;

    public override string? SqlState => sqlState;
}
