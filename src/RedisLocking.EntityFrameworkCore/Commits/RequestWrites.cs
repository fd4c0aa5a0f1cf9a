using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Commits;

/// <summary>Collects the writes of one idempotent request, through all of its contexts, and determines whether any of them might be committed.</summary>
/// <remarks>
/// Contexts can run concurrently, and a task can outlive the request, so the commands and scopes are accessed only under the lock of this object. If an
/// event is missed, a write remains counted, so that the request isn't repeated.
/// </remarks>
internal sealed class RequestWrites : IObservedWrites
{
    private readonly Lock _gate = new();
    private readonly AutocommitScope _autocommit = new();
    private readonly Dictionary<Transaction, AmbientScope> _ambientScopes = [];
    private readonly Dictionary<DbTransaction, LocalScope> _localScopes = [];
    private readonly Dictionary<DbContext, ObservedCommand> _latestCommands = new(ReferenceEqualityComparer.Instance);
    private bool _hasCommittedTransaction;

    /// <summary>Gets the writes of the idempotent request in the current async flow, or null if there is none or it hasn't written.</summary>
    public static RequestWrites? Current => (RequestWrites?)CommitTracker.Current?.Writes;

    public bool MayHaveCommitted
    {
        get
        {
            lock (_gate)
            {
                WriteScope[] scopes = [_autocommit, .. _ambientScopes.Values, .. _localScopes.Values];
                return _hasCommittedTransaction || Array.Exists(scopes, static scope => scope.MayHaveCommittedWrites);
            }
        }
    }

    /// <summary>Adds a command that runs outside of a transaction, or can commit its transaction.</summary>
    public void AddAutocommitted(DbContext context, Guid commandId, WriteKind kind)
    {
        lock (_gate)
            _latestCommands[context] = new ObservedCommand(commandId, kind, _autocommit);
    }

    /// <summary>Adds a command that runs in a <see cref="TransactionScope"/>.</summary>
    public void AddInAmbient(DbContext context, Guid commandId, WriteKind kind, Transaction transaction)
    {
        lock (_gate)
        {
            if (!_ambientScopes.TryGetValue(transaction, out var scope))
            {
                scope = new AmbientScope(transaction.TransactionInformation);
                _ambientScopes.Add(transaction, scope);
            }

            _latestCommands[context] = new ObservedCommand(commandId, kind, scope);
        }
    }

    /// <summary>Adds a command that runs in a <see cref="DbTransaction"/>. For <paramref name="isExposed"/>, see <see cref="LocalScope.IsExposed"/>.</summary>
    public void AddInTransaction(DbContext context, Guid commandId, WriteKind kind, DbTransaction transaction, Func<bool>? isExposed)
    {
        lock (_gate)
        {
            var scope = GetOrCreateScope_NeedsLock(transaction);
            scope.IsExposed ??= isExposed;
            _latestCommands[context] = new ObservedCommand(commandId, kind, scope);
        }
    }

    /// <summary>Reports an event to a command, unless that command only reads.</summary>
    public void ReportToCommand(DbContext? context, Guid commandId, Action<ObservedCommand> report)
    {
        lock (_gate)
        {
            if (FindLatest_NeedsLock(context) is { } command && command.Id == commandId)
                report(command);
        }
    }

    /// <summary>Reports the result of <c>SaveChanges</c> to its last command. Only the first result has an effect on a command.</summary>
    public void ReportToSave(DbContext? context, Action<ObservedCommand> report)
    {
        lock (_gate)
        {
            if (FindLatest_NeedsLock(context) is { IsSave: true } command)
                report(command);
        }
    }

    /// <summary>Reports an event to a transaction, unless it has neither writes nor savepoints.</summary>
    public void ReportToTransaction(DbTransaction? transaction, Action<LocalScope> report)
    {
        lock (_gate)
        {
            if (transaction is null || !_localScopes.TryGetValue(transaction, out var scope))
                return;

            report(scope);
            if (!scope.HasEnded)
                return;

            _hasCommittedTransaction |= scope.MayHaveCommittedWrites;
            _localScopes.Remove(transaction);
        }
    }

    public void OnSavepointCreated(DbTransaction transaction)
    {
        lock (_gate)
            GetOrCreateScope_NeedsLock(transaction).OnSavepointCreated();
    }

    private ObservedCommand? FindLatest_NeedsLock(DbContext? context) => context is null ? null : _latestCommands.GetValueOrDefault(context);

    private LocalScope GetOrCreateScope_NeedsLock(DbTransaction transaction)
    {
        if (!_localScopes.TryGetValue(transaction, out var scope))
        {
            scope = new LocalScope(transaction, transaction.Connection);
            _localScopes.Add(transaction, scope);
        }

        return scope;
    }
}
