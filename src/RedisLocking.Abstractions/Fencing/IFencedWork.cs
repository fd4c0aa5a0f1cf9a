using System.ComponentModel;

namespace RedisLocking;

/// <summary>
/// An attribute of an endpoint or a message whose handler runs in a fenced transaction, such as <c>[Fenced&lt;ShopDb&gt;]</c>. The package of
/// a database implements it, and the adapters call it.
/// </summary>
/// <remarks>
/// A nested request in the same scope joins the open transaction of an equal work, so <see cref="RunAsync"/> is not called for it. If the
/// database does not answer, the members of both interfaces throw its <see cref="System.Data.Common.DbException"/>, a
/// <see cref="TimeoutException"/> or a <see cref="System.Net.Sockets.SocketException"/>, without another exception around it.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IFencedWork
{
    /// <summary>Checks at the start that the application has registered what the transaction needs.</summary>
    /// <param name="services">The services of the application.</param>
    /// <exception cref="InvalidOperationException">Something is missing. The message names the remedy.</exception>
    void CheckSetUp(IServiceProvider services);

    /// <summary>Checks at the start of an application with an idempotent endpoint that a repeated request finds the answers of the transaction.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="answers">The store that repeated requests read.</param>
    /// <exception cref="InvalidOperationException">It is not the store that <see cref="IFencedTransaction.KeepAsync"/> writes. The message names the remedy.</exception>
    void CheckAnswerStore(IServiceProvider services, IAnswerStore answers);

    /// <summary>Begins a transaction, and runs the work once. Rolls back unless the work has committed.</summary>
    /// <typeparam name="TResult">The result of the work.</typeparam>
    /// <param name="services">The services of the request.</param>
    /// <param name="work">Guards the transaction, calls the handler, and commits.</param>
    /// <param name="cancellationToken">Cancels the begin.</param>
    Task<TResult> RunAsync<TResult>(IServiceProvider services, Func<IFencedTransaction, Task<TResult>> work, CancellationToken cancellationToken = default);
}
