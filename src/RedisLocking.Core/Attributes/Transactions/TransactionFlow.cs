using System.Diagnostics.CodeAnalysis;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>
/// A handler that runs in a fenced transaction, with the tasks that it starts. The locked requests that it sends take turns, because they
/// share one connection. The end of the handler takes a turn too, so nothing is committed or released under a request that still runs.
/// </summary>
/// <remarks>Each nested request has its own flow for the requests that it sends. A task that outlives its flow belongs to the one around it.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "Tasks that outlive the flow still use the semaphore, which has no wait handle.")]
internal sealed class TransactionFlow
{
    private static readonly AsyncLocal<TransactionFlow?> Current = new();

    private readonly SemaphoreSlim _turn = new(1);
    private readonly TransactionFlow? _around = Innermost(Current.Value);
    private bool _isClosed;
    private volatile bool _hasEnded;

    private TransactionFlow(OpenTransaction transaction) => Transaction = transaction;

    /// <summary>Whether the current flow runs in a transaction of any scope.</summary>
    public static bool Exists => Open is not null;

    /// <summary>The innermost transaction of the current flow, or null.</summary>
    public static OpenTransaction? Open => Innermost(Current.Value)?.Transaction;

    public OpenTransaction Transaction { get; }

    /// <summary>Call it in the <c>async</c> method that calls the handler.</summary>
    public static TransactionFlow Enter(OpenTransaction transaction) => Current.Value = new TransactionFlow(transaction);

    /// <summary>Waits until a request may use the transaction around it. Returns null if there is none. Otherwise call <see cref="EndTurn"/>.</summary>
    /// <param name="scope">The services of the request. Another scope has another connection. Null counts as the same scope.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async ValueTask<TransactionFlow?> TakeTurnAsync(IServiceProvider? scope, CancellationToken cancellationToken)
    {
        for (var flow = Innermost(Current.Value); flow is not null; flow = Innermost(flow._around))
        {
            if (scope is not null && !ScopeIdentity.AreSame(scope, flow.Transaction.Scope))
                continue;

            await flow._turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (!flow._hasEnded)
                return flow;
            flow.EndTurn();
        }

        return null;
    }

    /// <summary>A second transaction with the same guard would wait for the first, which waits for it.</summary>
    public static void ThrowIfGuardsOtherScope(IFencedWork work, ILockLease lease)
    {
        for (var flow = Innermost(Current.Value); flow is not null; flow = Innermost(flow._around))
        {
            if (flow.Transaction.Find(work) is { } open && lease.Singles().FirstOrDefault(open.IsGuardedBy) is { } guard)
                throw new LockHeldByFlowException(guard.Name, "It guards an open transaction of another scope. Send the fenced request in that scope.");
        }
    }

    public void EndTurn() => _turn.Release();

    /// <summary>Waits for the requests that the handler has not awaited. Later ones wait until <see cref="End"/>.</summary>
    public async Task CloseAsync()
    {
        if (!_isClosed)
            await _turn.WaitAsync().ConfigureAwait(false);
        _isClosed = true;
    }

    /// <summary>Call it once, after <see cref="CloseAsync"/>.</summary>
    public void End()
    {
        _hasEnded = true;
        EndTurn();
    }

    private static TransactionFlow? Innermost(TransactionFlow? flow)
    {
        while (flow is { _hasEnded: true })
            flow = flow._around;
        return flow;
    }
}
