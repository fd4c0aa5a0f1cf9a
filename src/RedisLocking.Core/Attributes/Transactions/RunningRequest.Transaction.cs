using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Core.Attributes.Transactions;

// A request in a fenced transaction. The locked requests that it sends take turns, because they share one connection. Its end takes a turn
// too, so nothing is committed or released under a request that still runs.
[SuppressMessage("Design", "CA1001", Justification = "Tasks that outlive the request still use the semaphore, which has no wait handle.")]
internal partial class RunningRequest
{
    private SemaphoreSlim? _turn;
    private Task? _lastTurn;
    private RunningRequest? _sender;

    /// <summary>The innermost fenced transaction of the current flow, or null.</summary>
    public static OpenTransaction? TransactionOfFlow => Find(static request => request.Transaction is not null)?.Transaction;

    /// <summary>Whether the request has a fenced transaction, whose guard makes the next holder wait for the commit.</summary>
    public bool IsFenced { get; init; }

    /// <summary>The fenced transaction that the request runs in. Null if there is none.</summary>
    public OpenTransaction? Transaction { get; private set; }

    /// <summary>What the package of the database knows of the transaction that it has begun for this request. Null after it.</summary>
    public object? DatabaseState { get; set; }

    /// <summary>The type of the first fenced message that has committed during the request. That commit cannot contain the request's answer.</summary>
    public Type? CommittedMessage { get; set; }

    /// <summary>Waits until a message may use the transaction around it. Returns its sender, or null if there is no transaction.</summary>
    /// <param name="scope">The services of the message. Another scope has another connection. Null counts as the same scope.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async ValueTask<RunningRequest?> TakeTurnAsync(IServiceProvider? scope, CancellationToken cancellationToken)
    {
        while (Find(IsInScope) is { } sender)
        {
            await sender._turn!.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (!sender._hasEnded)
                return sender;
            sender.EndTurn();
        }

        return null;

        bool IsInScope(RunningRequest request) => request.Transaction is { } open && (scope is null || ScopeIdentity.AreSame(scope, open.Scope));
    }

    /// <summary>Call it on the result of <see cref="TakeTurnAsync"/>.</summary>
    public void EndTurn() => _turn!.Release();

    /// <summary>Call it before the handler.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="sender">The request whose turn this one has until its end.</param>
    public void Join(OpenTransaction transaction, RunningRequest? sender = null) => (_turn, _sender, Transaction) = (new SemaphoreSlim(1), sender, transaction);

    /// <summary>Waits for the requests that the handler has not awaited. Later ones wait until this request has ended.</summary>
    public Task WaitForNestedAsync() => _lastTurn ??= _turn!.WaitAsync();

    // The transaction keeps the lock. The lease is given back first, because a request that still waits for its turn may need it.
    private async ValueTask ReleaseInTurnAsync(ILockLease? lease)
    {
        try
        {
            await ReleaseAsync(lease).ConfigureAwait(false);
        }
        finally
        {
            await WaitForNestedAsync().ConfigureAwait(false);
            _hasEnded = true;
            EndTurn();
            _sender?.EndTurn();
        }
    }
}
